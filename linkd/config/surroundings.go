package config

import (
	"net"
	"slices"

	"github.com/holdline/holdline/linkd/apps/webhook"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/syslog"
	"github.com/holdline/holdline/transport/raftnet"
)

// Check is Load that also looks at what the file names: certificates, passwords and
// switches. A node doesn't insist on all of it when it starts: files may come later,
// and switches are the cluster's once it is seeded.
func Check(path string) (*Config, error) { return load(path, (*decoder).surroundings) }

// Review is Check for the host that is to run the node: it also fails where the node would not start
// there, and returns warnings. prepare is called once the file is valid, before anything else is read.
func Review(path string, prepare func(*Config) error) (c *Config, warnings []string, err error) {
	c, err = load(path, func(d *decoder, c *Config) {
		d.wrong(d.at[&c.Node.DataDir], prepare(c))
		d.warnings, d.warned = nil, 0 // Config.Warnings has those so far
		d.surroundings(c)
		d.host(c)
		for _, w := range d.allWarnings() {
			warnings = append(warnings, w.Text)
		}
	})
	if err != nil {
		return nil, nil, err
	}
	return c, append(warnings, c.Warnings()...), nil
}

// seedMismatch reports a conflict with the file's switches or clients. It is only a warning once the node
// has been in a cluster, which may have others by now.
func (d *decoder) seedMismatch(at place, format string, args ...any) {
	if d.seeded {
		d.warnf(at, format+" (ignore this if the cluster has been changed since)", args...)
	} else {
		d.errorf(at, format, args...)
	}
}

func (d *decoder) surroundings(c *Config) {
	data, _ := store.Inspect(c.Node.DataDir) // checkDataDir reports the error
	d.seeded = data.Used
	if t := c.TLS; t != nil {
		if err := (raftnet.TLSFiles{Cert: t.Cert, Key: t.Key, CA: t.CA}).Check(c.Node.ID); err != nil {
			d.errorf(d.at[t], "invalid tls block: %v", err)
		}
	}
	if s := c.Secret(); s != nil {
		if err := s.Check(); err != nil {
			d.errorf(d.at[&c.Cluster], "%v", err)
		}
	}
	d.wrong(d.at[&c.Alarms.SyslogCA], syslog.Server{CA: c.Alarms.SyslogCA}.Check())
	if n := len(c.Cluster.Peers); n%2 == 0 {
		d.errorf(d.at[&c.Cluster], "cluster has %d peers: a new cluster needs 1, 3, 5 or 7, because an even number tolerates no more failures than one fewer; an existing cluster keeps running", n)
	}
	for i := range c.Cluster.Peers {
		p := &c.Cluster.Peers[i]
		_, listens, _ := net.SplitHostPort(c.Node.RaftListen)
		if _, port, _ := net.SplitHostPort(p.Address); p.ID == c.Node.ID && listens != port && listens != "0" {
			d.errorf(d.at[&p.Address], "the other nodes dial %q at %s, but it listens on port %s: correct raft_listen, unless NAT translates the port", p.ID, p.Address, listens)
		}
	}
	d.checkListeners(c, (*cstaserver.Options).CheckFiles)
	var names []string
	for i := range c.Switches {
		s := &c.Switches[i]
		names = append(names, s.Name)
		if c.IsEdge() { // it needs no credentials for the switch
			continue
		}
		d.checkCSTA(s, (*cstalink.Settings).CheckFiles)
		d.checkSharedTLSFiles(s)
		if own, ok := s.block().(driver.PasswordSettings); ok {
			_, err := c.Password(s.Name)
			d.wrong(d.at[own], err)
		}
	}
	asked := false
	listener := func(block string, l *clients.Place, t *clients.TLS) {
		if t != nil {
			d.wrong(d.at[t], t.Check())
			asked = asked || t.CA != ""
		}
		if len(names) > 0 && l.Switch != "" && !slices.Contains(names, l.Switch) {
			d.seedMismatch(d.at[&l.Switch], "%s %q serves switch %q, which is not in this file%s", block, l.Name, l.Switch, hint(l.Switch, names))
		}
	}
	for _, l := range c.ClientPorts() {
		listener(l.Block, l.Place, l.TLS)
	}
	for i := range c.IVRs {
		listener("ivr_listener", &c.IVRs[i].Place, c.IVRs[i].TLS)
	}
	for i := range c.Apps {
		listener("app_listener", &c.Apps[i].Place, c.Apps[i].TLS)
		d.checkSwitchesExist("app_listener", c.Apps[i].Name, &c.Apps[i].Switches, names)
	}
	if !c.IsEdge() {
		d.checkWebhooks(c, (*webhook.Options).CheckFiles)
	}
	for i := range c.Webhooks {
		d.checkSwitchesExist("webhook", c.Webhooks[i].Name, &c.Webhooks[i].Switches, names)
		if w := &c.Webhooks[i]; len(names) > 0 && w.Switch != "" && !slices.Contains(names, w.Switch) {
			d.seedMismatch(d.at[&w.Switch], "webhook %q is for switch %q, which is not in this file%s", w.Name, w.Switch, hint(w.Switch, names))
		}
	}
	for i := range c.Clients {
		d.checkSwitchesExist("client", c.Clients[i].Name, &c.Clients[i].Switches, names)
	}
	for i := range c.SIP {
		l := &c.SIP[i]
		if l.TLS != nil {
			d.wrong(d.at[l.TLS], l.TLS.Check())
		}
		at := slices.IndexFunc(c.Switches, func(s Switch) bool { return s.Name == l.Switch })
		switch {
		case len(names) > 0 && at < 0:
			d.seedMismatch(d.at[&l.Switch], "sip_listener %q is for switch %q, which is not in this file%s", l.Name, l.Switch, hint(l.Switch, names))
		case at >= 0 && !c.Switches[at].registers():
			d.seedMismatch(d.at[&l.Switch], "sip_listener %q has no effect: no DN of switch %q has service_from = \"register\"", l.Name, l.Switch)
		}
	}
	for i := range c.Clients {
		if cl := &c.Clients[i]; len(cl.Certificates) > 0 && !asked {
			d.seedMismatch(d.at[&cl.Certificates], "client %q is identified by certificate, but no listener requests one: add tls { ... } with a ca to a listener", cl.Name)
		}
	}
}

// checkSwitchesExist checks a block's list of switches against the file's, if that has any.
func (d *decoder) checkSwitchesExist(block, name string, list *[]string, names []string) {
	for _, sw := range *list {
		if len(names) > 0 && sw != auth.AllSwitches && !slices.Contains(names, sw) {
			d.seedMismatch(d.at[list], "%s %q lists switch %q, which is not in this file%s", block, name, sw, hint(sw, names))
		}
	}
}
