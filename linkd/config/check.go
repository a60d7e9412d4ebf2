package config

import (
	"fmt"
	"net/netip"
	"reflect"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// check looks at what concerns more than one setting.
func (d *decoder) check(c *Config) {
	if c.IsEdge() {
		d.checkEdge(c)
	}
	d.checkPeers(c)
	d.checkAddresses(c)
	d.checkSIP(c)
	d.checkWebhooks(c, (*webhook.Options).Check)
	d.checkShared(c)
}

// checkShared looks at what all nodes have in common.
func (d *decoder) checkShared(c *Config) {
	d.checkClients(c)
	switches := make(map[string]bool)
	for _, s := range c.Switches {
		switches[s.Name] = true
	}
	d.checkListeners(c, (*cstaserver.Options).Check)
	for i := range c.Switches {
		d.checkSwitch(&c.Switches[i], switches)
	}
	if len(d.errs) == 0 { // counting needs valid ranges
		d.checkDNCount(c)
	}
	d.checkOwnersExist(c)
	d.checkLinkNames(c)
	d.checkPeripherals(c)
}

func (d *decoder) checkPeers(c *Config) {
	peers := c.Cluster.Peers
	if n := len(peers); n == 0 || n > 7 {
		d.errorf(d.at[&c.Cluster], "cluster has %d peers, but must have 1 to 7", n)
	}
	member := false
	addresses := make(map[string]string)
	for i := range peers {
		p := &peers[i]
		if p.ID == c.Node.ID {
			member = true
			if own := c.Node.RaftAdvertise; own != "" && own != p.Address {
				d.errorf(d.at[&c.Node.RaftAdvertise], "raft_advertise is %s, but the other nodes dial %s, the address of peer %q: make them equal or remove raft_advertise", own, p.Address, p.ID)
			}
		}
		if other, ok := addresses[p.Address]; ok {
			d.errorf(d.at[&p.Address], "peer %q has the address %s of peer %q: each needs its own", p.ID, p.Address, other)
		}
		addresses[p.Address] = p.ID
	}
	if !member && !c.IsEdge() && c.Node.RaftAdvertise == "" {
		d.errorf(d.at[&c.Node.ID], "node %q is not among the cluster's peers: add peer %q { ... }, or set raft_advertise if it joins an existing cluster", c.Node.ID, c.Node.ID)
	}
}

// checkAddresses: two listeners of a node can't share an address.
func (d *decoder) checkAddresses(c *Config) {
	used := make(map[string]string)
	for _, l := range c.listenAddresses() {
		if other, ok := used[*l.address]; !ok {
			used[*l.address] = l.what
		} else if !strings.HasSuffix(*l.address, ":0") { // any free port
			d.errorf(d.at[l.address], "%s %s is already used by %s: each needs its own", l.what, *l.address, other)
		}
	}
}

// listenAddress is a setting that opens a TCP port.
type listenAddress struct {
	what    string
	address *string
}

func (c *Config) listenAddresses() (all []listenAddress) {
	take := func(what string, address *string) { all = append(all, listenAddress{what, address}) }
	take("raft_listen", &c.Node.RaftListen)
	take("api_listen", &c.Node.APIListen)
	take("http_listen", &c.Node.HTTPListen)
	for _, l := range c.ClientPorts() {
		take(fmt.Sprintf("address of %s %q", l.Block, l.Name), &l.Address)
	}
	for i := range c.IVRs {
		take(fmt.Sprintf("address of ivr_listener %q", c.IVRs[i].Name), &c.IVRs[i].Address)
	}
	for i := range c.Apps {
		take(fmt.Sprintf("address of app_listener %q", c.Apps[i].Name), &c.Apps[i].Address)
	}
	for i := range c.SIP {
		l := &c.SIP[i]
		take(fmt.Sprintf("address of sip_listener %q", l.Name), &l.Address)
		if l.TLS != nil {
			take(fmt.Sprintf("address of sip_listener %q tls", l.Name), &l.TLS.Address)
		}
	}
	return all
}

// checkSIP: phones' requests may go to PBXs only.
func (d *decoder) checkSIP(c *Config) {
	for i := range c.SIP {
		l := &c.SIP[i]
		if len(l.PBXs) == 0 {
			d.errorf(d.at[&l.PBXs], "sip_listener %q has no trusted PBX: list the addresses of the PBXs that register phones in pbxs", l.Name)
		} else if at, err := netip.ParseAddrPort(l.Registrar); err == nil && !l.Trusts(at.Addr().Unmap()) {
			d.errorf(d.at[&l.Registrar], "sip_listener %q has the registrar %s, which is not among its pbxs: add it there", l.Name, l.Registrar)
		}
	}
	if check := c.SIPCheck; check != nil && len(check.Targets) == 0 {
		d.errorf(d.at[&check.Targets], "sip_check has no targets: list the addresses that may be checked, or remove the block")
	}
}

// checkWebhooks reports what one of the checks of the webhooks finds.
func (d *decoder) checkWebhooks(c *Config, check func(*webhook.Options) (field any, err error)) {
	for i := range c.Webhooks {
		if field, err := check(&c.Webhooks[i]); err != nil {
			d.errorf(d.at[field], "%v", err)
		}
	}
}

// checkClients: an identity must lead to one client.
func (d *decoder) checkClients(c *Config) {
	owners := make(map[string]string)
	for i := range c.Clients {
		cl := &c.Clients[i]
		what, own := fsm.Identity(cl.Setup())
		if len(own) == 0 {
			d.errorf(d.at[cl], "client %q cannot be identified: set addresses, certificates or applications", cl.Name)
		}
		at := map[string]any{"token": &cl.Tokens, "application": &cl.Applications, "certificate": &cl.Certificates, "address": &cl.Addresses}[what]
		for _, id := range own {
			if other, ok := owners[what+id]; ok {
				d.errorf(d.at[at], "client %q has the %s %q of client %q: it must identify only one client", cl.Name, what, id, other)
			}
			owners[what+id] = cl.Name
		}
		if cl.Groups != nil && len(cl.Groups) == 0 {
			d.errorf(d.at[&cl.Groups], "client %q has an empty groups list: list the queues that it may join, or omit the setting", cl.Name)
		}
		for name, list := range map[string]*[]string{"may": &cl.May, "dns": &cl.DNs, "destinations": &cl.Destinations, "switches": &cl.Switches} {
			if *list != nil && len(*list) == 0 {
				d.errorf(d.at[list], "client %q has an empty %s list: omit the setting to allow everything, or remove the client", cl.Name, name)
			}
		}
	}
}

// checkLinkNames: a link's name is unique in the cluster.
func (d *decoder) checkLinkNames(c *Config) {
	owners := make(map[string]string)
	for i := range c.Switches {
		for j := range c.Switches[i].Links {
			l := &c.Switches[i].Links[j]
			if other, ok := owners[l.Name]; ok && other != c.Switches[i].Name {
				d.errorf(d.at[&l.Name], "link %q already exists in switch %q: link names must be unique in the cluster", l.Name, other)
			}
			owners[l.Name] = c.Switches[i].Name
		}
	}
}

// checkPeripherals: Cisco's applications tell switches apart by their PeripheralID alone.
func (d *decoder) checkPeripherals(c *Config) {
	owners := make(map[uint32]string)
	for i := range c.Switches {
		s := &c.Switches[i]
		if other, ok := owners[s.PeripheralID]; ok && s.PeripheralID != 0 {
			d.errorf(d.at[&s.PeripheralID], "switch %q has the peripheral_id %d of switch %q: each needs its own", s.Name, s.PeripheralID, other)
		}
		owners[s.PeripheralID] = s.Name
	}
}

// checkProtocol: a protocol and its block belong together.
func (d *decoder) checkProtocol(s *Switch) {
	for _, f := range setting.Fields(reflect.ValueOf(s.Own).Elem()) {
		switch mine := f.Name == string(s.Protocol); {
		case !f.Block || !mine && f.Value.IsNil():
		case !mine:
			d.errorf(d.at[f.Value.Interface()], "switch %q has a block %s, but protocol = %q: set protocol = %q, or remove the block", s.Name, f.Name, s.Protocol, f.Name)
		case f.Value.IsNil():
			var needs strings.Builder
			for _, must := range setting.Fields(reflect.New(f.Value.Type().Elem()).Elem()) {
				if must.Required {
					needs.WriteString(must.Name + ` = "..." `)
				}
			}
			d.errorf(d.at[s], "switch %q has protocol = %q: add %s { %s}", s.Name, f.Name, f.Name, needs.String())
		}
	}
	if own, ok := s.block().(driver.SettingsChecker); ok {
		if field, err := own.Check(); err != nil {
			d.errorf(d.at[field], "%v", err)
		}
	}
}

func (d *decoder) checkSwitch(s *Switch, switches map[string]bool) {
	d.checkProtocol(s)
	if own := s.cstaSettings(); s.CSTA() == nil && own != nil && own.Profile != "" {
		d.errorf(d.at[&own.Profile], "switch %q has protocol = %q, but profiles are for CSTA switches: remove profile", s.Name, s.Protocol)
	}
	d.checkCSTA(s, (*cstalink.Settings).Check)
	d.checkIsland(s)
	d.checkServers(s)
	d.checkTrial(s)
	d.checkIgnored(s)
	if len(s.Links) == 0 {
		d.errorf(d.at[s], "switch %q has no link: add link \"a\" { address = \"host:port\" }", s.Name)
	}
	d.checkDNs(s, switches)
}
