package diagnose

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func (d *Checks) listenerFindings() (out []*apipb.Finding) {
	v := d.Node.Replica().View()
	for _, l := range d.running().ClientPorts() {
		if _, ok := v.Switch(l.Switch); !ok && v.ClusterID() != "" && !v.Seeding() {
			out = append(out, finding.ListenerUseless.New(finding.Unhealthy, l.Name, "add switch \""+l.Switch+"\" with linkctl apply, or correct the node's "+l.Block+" block and run linkd reload",
				"has listener %s for switch %s, which is not configured in the cluster: it serves no clients", l.Name, l.Switch))
		}
		if l.Scope != clients.LocalScope {
			continue
		}
		n := d.siteless.get(d.configVersion(v), l.Switch, func() int { return siteless(v, l.Switch) })
		if n > 0 {
			out = append(out, finding.ListenerUseless.New(finding.Degraded, l.Name, "set site in switch \""+l.Switch+"\", or in its dn_range or dn blocks, and run linkctl apply",
				"has listener %s with scope = \"local\", but %d DNs of switch %s have no site: its clients receive no events for them", l.Name, n, l.Switch))
		}
	}
	for _, name := range missingListeners(v, d.Config.Node.ID) {
		out = append(out, finding.FileDiffers.New(finding.OK, name, "if that is unintended, add the listener to the node's configuration file and run linkd reload",
			"lacks listener %s, which all other nodes have: its clients cannot fail over to this node", name))
	}
	return out
}

// missingListeners names the listeners that only this node lacks, if at least two others have them.
// Edges have listeners of their own, and are not compared.
func missingListeners(v *fsm.State, node string) (names []string) {
	if v.IsEdge(node) {
		return nil
	}
	nodes, have := 0, make(map[string]int)
	for n := range v.CoreNodes() {
		nodes++
		for _, l := range n.Listeners {
			name, _, _ := strings.Cut(l, " ")
			have[name]++
		}
	}
	self, _ := v.Node(node)
	for _, l := range self.GetListeners() {
		name, _, _ := strings.Cut(l, " ")
		delete(have, name)
	}
	for name, n := range have {
		if n > 1 && n == nodes-1 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// siteless counts a switch's DNs that are provisioned, need no sign-on and have no site.
func siteless(v *fsm.State, sw string) (n int) {
	for d := range v.Devices(sw) {
		if d.Provisioned && d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH && v.SiteOf(d) == "" {
			n++
		}
	}
	return n
}

// refusals reports unknown clients that were rejected.
func (d *Checks) refusals() (out []*apipb.Finding) {
	for _, l := range d.Listeners() {
		for _, p := range l.Refused() {
			out = append(out, finding.ClientRefused.New(finding.Degraded, p.Address.String(), p.HowNamed(), "refuses %s on listener %s: no client block matches it", p, l.Name()))
		}
	}
	return out
}

func (d *Checks) appFindings() (out []*apipb.Finding) {
	v := d.Node.Replica().View()
	for _, l := range d.running().Apps {
		for _, sw := range l.Served() {
			if _, ok := v.Switch(sw); !ok && sw != auth.AllSwitches && v.ClusterID() != "" && !v.Seeding() {
				out = append(out, finding.ListenerUseless.New(finding.Unhealthy, l.Name, "add the switch with linkctl apply, or correct the app_listener block",
					"has app_listener %s for switch %s, which is not configured in the cluster", l.Name, sw))
			}
		}
	}
	for _, r := range d.AppShares.Reached() {
		out = append(out, finding.LimitReached.New(finding.Degraded, r.Client, r.Remedy, "%s", r.Condition))
	}
	for _, t := range d.Webhooks.Troubles(d.Node.Role().Leading()) {
		out = append(out, finding.WebhookFailing.New(finding.Degraded, t.Webhook, t.Remedy, "%s", t.Condition))
	}
	return out
}
