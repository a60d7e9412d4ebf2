package clients

import (
	"net/netip"
	"slices"

	"github.com/holdline/holdline/fsm"
)

// Peer is what is known of the other end of a connection.
type Peer struct {
	Listener     string
	Switch       string
	Address      netip.Addr
	Certificates []string // names in the certificate that it showed, if it was asked for one
	Application  string   // what it calls itself, as by ECMA-354's applicationID; empty without: anybody can give any
	Token        string   // name of the application token that it presented
	Seat         string   // tells those of one name apart whom their protocol tells apart
}

// Client is who a peer is. Several may have one identity, as T-Servers on one host do;
// each has a session of its own.
type Client struct {
	Identity string
	Name     string      // for people
	Stranger bool        // neither its address nor a certificate says who it is
	Setup    *fsm.Client // what operators say of it; nil: nothing

	delegated *delegated // nil unless Delegate has made it
}

// Known is a client that the configuration names: who has all that is given of addresses,
// certificates, applications and tokens.
type Known struct {
	Name         string   `hcl:"name,label" form:"name"`
	Addresses    []string `hcl:"addresses" form:"prefix"`
	Certificates []string `hcl:"certificates" form:"text"`
	Applications []string `hcl:"applications" form:"text"` // ECMA-354 application IDs
	Tokens       []string `hcl:"tokens" form:"text"`       // names of application tokens
	May          []string `hcl:"may" oneof:"monitor|control|route|record|listen|delegate|archive"`
	DNs          []string `hcl:"dns" form:"numbers"`
	Destinations []string `hcl:"destinations" form:"numbers"`
	Groups       []string `hcl:"groups" form:"numbers"` // the queues that it may join
	Switches     []string `hcl:"switches" form:"switch"`
	Optional     bool     `hcl:"optional" default:"false"` // its absence raises no alarm
}

// Setup is what a file says of a client as the cluster's state has it.
func (k Known) Setup() *fsm.Client {
	return &fsm.Client{
		Name: k.Name, Addresses: k.Addresses, Certificates: k.Certificates, Applications: k.Applications, May: k.May, Dns: k.DNs,
		Tokens: k.Tokens, Destinations: k.Destinations, Groups: k.Groups, Switches: k.Switches, Optional: k.Optional,
	}
}

// KnownAs is the way back: a client of the state as a file has it.
func KnownAs(c *fsm.Client) Known {
	return Known{
		Name: c.Name, Addresses: c.Addresses, Certificates: c.Certificates, Applications: c.Applications, May: c.May, DNs: c.Dns,
		Tokens: c.Tokens, Destinations: c.Destinations, Groups: c.Groups, Switches: c.Switches, Optional: c.Optional,
	}
}

// What makes one client fit better than another, beside the length of an address's prefix.
const (
	fitsByCertificate = 1 << (iota + 8)
	fitsByApplication
	fitsForSure // whom a peer is by its address or certificate counts before whom it says that it is
)

// fit is how well a client fits a peer; 0: that is somebody else.
func fit(c *fsm.Client, p Peer) (how int) {
	if len(c.Tokens) > 0 || p.Token != "" { // a token never gets the rights of a client that does not name it
		if !slices.Contains(c.Tokens, p.Token) {
			return 0
		}
		how |= fitsForSure
	}
	if len(c.Applications) > 0 {
		if !slices.Contains(c.Applications, p.Application) {
			return 0
		}
		how |= fitsByApplication
	}
	if len(c.Certificates) > 0 {
		if !slices.ContainsFunc(c.Certificates, func(name string) bool { return slices.Contains(p.Certificates, name) }) {
			return 0
		}
		how |= fitsByCertificate | fitsForSure
	}
	if len(c.Addresses) > 0 {
		bits := -1
		for _, a := range c.Addresses {
			bits = max(bits, within(p.Address, a))
		}
		if bits < 0 {
			return 0
		}
		how |= fitsForSure | bits
	}
	return how
}

// within gives the length of the prefix that a text says, or of a whole address, if an
// address is in it; else -1.
func within(a netip.Addr, text string) int {
	prefix, err := netip.ParsePrefix(text)
	if own, bad := netip.ParseAddr(text); err != nil && bad == nil {
		prefix = netip.PrefixFrom(own, own.BitLen())
	}
	if !prefix.Contains(a) {
		return -1
	}
	return prefix.Bits()
}

// Identify says who a peer is: whom of known it fits best, else its ECMA-354 application
// ID, else listener and source address. The last one needs listeners of one name on all
// nodes. Each seat is a client of its own.
func Identify(known []*fsm.Client, p Peer) Client {
	c := identify(known, p)
	if p.Seat != "" {
		c.Identity += fsm.Seat + p.Seat
	}
	return c
}

func identify(known []*fsm.Client, p Peer) Client {
	var best *fsm.Client
	how := 0
	for _, c := range known {
		if f := fit(c, p); f > how {
			best, how = c, f
		}
	}
	switch {
	case best != nil:
		return Client{Identity: "client:" + best.Name, Name: best.Name, Stranger: how < fitsForSure, Setup: best}
	case p.Application != "":
		return Client{Identity: "application:" + p.Application, Name: p.Application, Stranger: true}
	}
	a := p.Address.Unmap().String()
	return Client{Identity: "address:" + p.Listener + "/" + a, Name: a, Stranger: true}
}
