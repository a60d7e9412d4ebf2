package auth

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/holdline/holdline/fsm"
)

// A Peer is what a listener knows of the other end of a connection.
type Peer struct {
	Listener string
	Switch   string
	Address  netip.Addr
	// Certificates has the names in the peer's verified TLS certificate, if it presented one.
	Certificates []string
	// Application is the name that the peer gives itself, such as ECMA-354's applicationID. It proves nothing.
	Application string
	// Token is the name of the application token that the peer presented. The listener must have verified it.
	Token string
	// Seat distinguishes peers of one client where their protocol does so, such as Cisco's desktops.
	Seat string
}

// A Client is an identified peer with its rights. Several peers can have one identity, as T-Servers on
// one host do. Each still has its own session.
type Client struct {
	// Identity is stored with the client's sessions, so its format must not change.
	Identity string
	// Name appears in messages.
	Name string
	// Stranger is true unless an address, a certificate or a token matches a client block.
	Stranger bool
	// Setup is the client's block, or nil if none matches.
	Setup *fsm.Client

	// delegated is nil unless Delegate has returned this client.
	delegated *delegated
}

// Known is a client block in a configuration file. A peer matches it if it matches each of
// addresses, certificates, applications and tokens that the block sets.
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

// Setup converts the block to the form in which the cluster stores it.
func (k Known) Setup() *fsm.Client {
	return &fsm.Client{
		Name: k.Name, Addresses: k.Addresses, Certificates: k.Certificates, Applications: k.Applications, May: k.May, Dns: k.DNs,
		Tokens: k.Tokens, Destinations: k.Destinations, Groups: k.Groups, Switches: k.Switches, Optional: k.Optional,
	}
}

// KnownAs converts a stored client to its block in a file.
func KnownAs(c *fsm.Client) Known {
	return Known{
		Name: c.Name, Addresses: c.Addresses, Certificates: c.Certificates, Applications: c.Applications, May: c.May, DNs: c.Dns,
		Tokens: c.Tokens, Destinations: c.Destinations, Groups: c.Groups, Switches: c.Switches, Optional: c.Optional,
	}
}

// These bits rank the blocks that match a peer. The length of the address prefix fills the bits below them.
const (
	fitsByCertificate = 1 << (iota + 8)
	fitsByApplication
	fitsForSure // An address, certificate or token outranks a name that the peer only claims.
)

// fit returns the rank with which a block matches a peer, or 0 if it does not match.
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
			bits = max(bits, MatchPrefix(p.Address, a))
		}
		if bits < 0 {
			return 0
		}
		how |= fitsForSure | bits
	}
	return how
}

// MatchPrefix returns the length of a prefix if it contains an address, and -1 otherwise. The text is
// a prefix in CIDR notation, or one address.
func MatchPrefix(a netip.Addr, text string) int {
	prefix, err := netip.ParsePrefix(text)
	if own, bad := netip.ParseAddr(text); err != nil && bad == nil {
		prefix = netip.PrefixFrom(own, own.BitLen())
	}
	if !prefix.Contains(a) {
		return -1
	}
	return prefix.Bits()
}

// Identify returns the client whose block matches a peer best. Without such a block, the identity is the
// peer's application ID, or else the listener's name with the source address. A listener must therefore
// have the same name on all nodes. Each seat has its own identity.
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

// HowNamed returns the command that admits an unknown peer, by its certificate if it has one.
func (p Peer) HowNamed() string {
	if len(p.Certificates) > 0 {
		return fmt.Sprintf(`to admit it, run linkctl export FILE, add client "NAME" { certificates = [%q] }, and run linkctl apply FILE`, p.Certificates[0])
	}
	if p.Address.IsLoopback() {
		return fmt.Sprintf("have it connect to this host's own address, because %s would name the same client on every host; "+
			"if all nodes share this host, run linkctl client add --addresses %[1]s NAME", p.Address)
	}
	return fmt.Sprintf("to admit it, run linkctl client add --addresses %s NAME", p.Address)
}

func (p Peer) String() string {
	if len(p.Certificates) > 0 {
		return fmt.Sprintf("%s with a certificate for %s", p.Address, p.Certificates[0])
	}
	return p.Address.String()
}

// Recognise identifies a peer among the cluster's clients. Until the cluster has had any, it uses those of
// this node's file.
func Recognise(v *fsm.State, file []*fsm.Client, p Peer) Client {
	return Identify(configured(v, file), p)
}

func configured(v *fsm.State, file []*fsm.Client) []*fsm.Client {
	if v.Seeding() || v.ClientsChanged() == 0 {
		return file
	}
	return slices.Collect(v.Clients())
}
