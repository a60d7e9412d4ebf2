package cstaserver

import (
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Polarity says what a bit that is true means in a client's filter, as switches and
// clients disagree.
type Polarity string

// The polarities of monitor and status filters.
const (
	FilteredOut Polarity = "true_blocks" // true: not sent (ECMA-269)
	Wanted      Polarity = "true_passes" // true: sent
)

// Options are one listener's settings.
type Options struct {
	clients.Place `hcl:",inline"`
	// Edition of ECMA-323 for clients that don't name one.
	Edition csta.Edition `hcl:"edition" range:"3..6" default:"4"`
	// StatusFirst: send SystemStatus before the client speaks.
	StatusFirst bool     `hcl:"status_first" default:"true"`
	Filter      Polarity `hcl:"filter" oneof:"true_blocks|true_passes" default:"true_blocks"`
	// Encoding of the messages; empty is XML. Framing, DeviceIDs and LoginFile apply to BER only.
	Encoding  string          `hcl:"encoding" oneof:"xml|ber"`
	Framing   cstaber.Framing `hcl:"framing" oneof:"length|hipath|none"`
	DeviceIDs string          `hcl:"device_ids" oneof:"digits|number"`
	// LoginFile lists the names and passwords that may associate. It is each node's own.
	LoginFile string `hcl:"login_file" option:"-" own:"true" form:"text"`
	// Serve: T-Servers choose their link by what each node says of itself.
	Serve           clients.Serve `hcl:"serve" oneof:"leader|any" default:"leader"`
	clients.Options `hcl:",inline"`
}
