package cstaface

import (
	"maps"
	"slices"
	"time"
)

// Product is a vendor's switch, as far as public sources describe it.
type Product struct {
	Vendor
	Edition     int
	ClientFirst bool
	OneLink     bool   // it permits one association
	Framing     string // of BER; empty: it speaks XML
}

var products = map[string]Product{
	"avaya-aes":          {Edition: 3, ClientFirst: true, Vendor: Vendor{SessionDevices: true, PrivateInversion: true, Exceptions: true, PrivateCalls: true}},
	"eltex-ecss":         {Edition: 3, ClientFirst: true},
	"mitel-mx-one":       {Edition: 5, ClientFirst: true},
	"openscape-voice":    {Edition: 4},
	"openscape-business": {Edition: 6, Framing: "length", OneLink: true, Vendor: Vendor{FromOne: true}},
	"hipath-3000": {Edition: 6, Framing: "hipath", OneLink: true, Vendor: Vendor{
		FreeAfter: 3 * time.Second, FromOne: true, Heartbeat: 10 * time.Second, CallIDs: "two_bytes",
	}},
	"panasonic-kx": {Edition: 6, Framing: "length", OneLink: true, Vendor: Vendor{
		FromOne: true, CallIDs: "four_hex", DeviceNumbers: true, OneOldCall: true,
	}},
}

// Products lists the names of the simulated products.
func Products() []string { return slices.Sorted(maps.Keys(products)) }

// ProductOf returns a product by its name.
func ProductOf(name string) (Product, bool) {
	p, ok := products[name]
	return p, ok
}

// Apply gives options the product's habits. The caller provides Wrap for BER.
func (p Product) Apply(o *Options) {
	if o.Vendor, o.Edition, o.ClientFirst = p.Vendor, p.Edition, p.ClientFirst; p.OneLink {
		o.MaxAssociations = 1
	}
}
