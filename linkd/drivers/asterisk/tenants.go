package asterisk

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// Tenants of one Asterisk have the same extension numbers in different contexts. A number in a queue
// member's interface is therefore a DN only if nothing shows that it is another tenant's.

// memberDevice returns the device of a queue member. The state interface names the phone behind a
// Local channel, unless it is a custom hint and the interface itself names a DN. Another tenant's
// member gets a name that is no DN.
func (p *pbxModel) memberDevice(key callgraph.MemberKey, stateInterface string) string {
	own, state := interfaceDevice(key.Interface), interfaceDevice(stateInterface)
	dn := cmp.Or(p.DN(state), p.DN(own))
	switch endpoint := interfaceEndpoint(cmp.Or(stateInterface, key.Interface)); {
	case dn == "" || p.DN(endpoint) != "" || p.DN(interfaceEndpoint(key.Interface)) != "":
	case endpoint != "" && p.hasEndpoint(dn):
		return strings.Clone(endpoint)
	case endpoint == "" && p.otherTenants(dn, key, stateInterface):
		return strings.Clone(key.Interface)
	}
	return strings.Clone(cmp.Or(dn, state, own))
}

func (p *pbxModel) hasEndpoint(dn string) bool {
	return len(p.Aliases(dn)) > 0 || p.DialStrings[dn] != ""
}

// otherTenants reports whether a member that names a DN's number, and no endpoint, is another tenant's:
// neither its queue nor its contexts are this switch's, and there is a sign that tenants exist.
func (p *pbxModel) otherTenants(dn string, key callgraph.MemberKey, stateInterface string) bool {
	contexts := memberContexts(key.Interface, stateInterface)
	isOwn := func(context string) bool { return context == p.Context || p.contexts[context] }
	if p.DN(key.Queue) != "" || len(contexts) == 0 || slices.ContainsFunc(contexts, isOwn) {
		return false
	}
	return len(p.Aliases(dn)) > 0 && len(p.contexts) > 0 || p.hasNamesake(dn)
}

// hasNamesake reports whether an endpoint that is no DN is named after a DN's number, as beta-100 is.
func (p *pbxModel) hasNamesake(dn string) bool {
	for endpoint := range p.DialStrings {
		if strings.Contains(endpoint, dn) && p.DN(endpoint) == "" &&
			slices.Contains(strings.FieldsFunc(endpoint, func(r rune) bool { return r < '0' || r > '9' }), dn) {
			return true
		}
	}
	return false
}

// learnContexts records the contexts of a member as this switch's, if its queue is a DN. Such a member
// always adds the phones' context, so contexts is empty only if nothing shows the switch's own queues.
func (p *pbxModel) learnContexts(key callgraph.MemberKey, stateInterface string) {
	if p.DN(key.Queue) != "" && key.Interface != "" {
		p.contexts[p.Context] = true
		for _, context := range memberContexts(key.Interface, stateInterface) {
			p.contexts[strings.Clone(context)] = true
		}
	}
}

// memberContexts returns the contexts in interfaces such as Local/100@acme/n and hint:100@acme.
func memberContexts(interfaces ...string) (contexts []string) {
	for _, interf := range interfaces {
		if _, rest, ok := strings.Cut(interf, "@"); ok && interfaceEndpoint(interf) == "" {
			context, _, _ := strings.Cut(rest, "/")
			contexts = append(contexts, context)
		}
	}
	return contexts
}

// interfaceDevice is the name in a member's interface: PJSIP/1001, Local/1001@from-queue/n, or
// hint:1001@ext-local.
func interfaceDevice(interf string) string {
	_, name, ok := strings.Cut(interf, "/")
	if !ok {
		_, name, _ = strings.Cut(interf, ":")
	}
	name, _, _ = strings.Cut(name, "/")
	name, _, _ = strings.Cut(name, "@")
	return name
}

// interfaceEndpoint is interfaceDevice for an interface that names a phone or a trunk; else empty.
func interfaceEndpoint(interf string) string {
	if tech, _, ok := strings.Cut(interf, "/"); !ok || strings.EqualFold(tech, "Local") || strings.Contains(tech, ":") {
		return ""
	}
	return interfaceDevice(interf)
}

// sharesInterface reports whether another device is a queue member with the same interface.
func (p *pbxModel) sharesInterface(device, interf string) bool {
	for key, other := range p.Members {
		if key.Interface == interf && other != device {
			return true
		}
	}
	return false
}

// mayJoin reports whether this switch's agents may join a queue. Queue names are global in Asterisk, so
// on a PBX with tenants only the switch's ACD devices are its own.
func (p *pbxModel) mayJoin(queue string) bool {
	dn := p.DN(queue)
	return dn != "" && p.Kind(dn) == fsmpb.DeviceKind_ACD || !p.hasTenants()
}

// hasTenants reports whether another tenant uses the number of one of the switch's DNs, for a queue
// member or in the name of an endpoint.
func (p *pbxModel) hasTenants() bool {
	isDN := func(name string) bool { return p.DN(name) != "" }
	for key, device := range p.Members {
		if !isDN(device) && isDN(interfaceDevice(key.Interface)) {
			return true
		}
	}
	for endpoint := range p.Endpoints {
		if !isDN(endpoint) && slices.ContainsFunc(strings.FieldsFunc(endpoint, func(r rune) bool { return r < '0' || r > '9' }), isDN) {
			return true
		}
	}
	return false
}

// dialplanOf returns the tenant whose dialplan an event's or a row's channel runs. Another tenant's public
// number may lead to contexts that are not configured, so that counts at once, and is returned too.
func (p *pbxModel) dialplanOf(channel callgraph.Sighting, exten string) (side callgraph.Side, number string) {
	side = p.Neighbours.OfContext(channel.Context)
	if side == callgraph.ForeignSide || strings.HasSuffix(channel.Name, ";1") {
		return side, ""
	}
	if p.Neighbours.OfNumber(exten) == callgraph.ForeignSide && p.DN(exten) == "" {
		return callgraph.ForeignSide, exten
	}
	return side, ""
}

// locate takes the place in the dialplan of an event's channel, which may be nil. One that is bridged or
// is being called runs no dialplan, and has a former place or its endpoint's context.
func (p *pbxModel) locate(c *callgraph.Channel, m *ami.Message) {
	if !c.InCall() || c.Bridge != "" || c.Dialler != nil {
		return
	}
	event := p.summaryOf(m)
	side, number := p.dialplanOf(event.channel, event.exten)
	if side == callgraph.NoSide && c.IsCaller() && !c.IsShared() { // another tenant may send the number to a carrier
		side = p.Neighbours.OfNumber(event.exten)
	}
	if c.IsWire() || c.Talks() {
		p.Locate(c, side, number)
	}
}

// tenantSign is the result of a search of all endpoints and members, which is too slow for each call.
type tenantSign struct {
	second int64 // of the events during which it is used
	names  int   // the number of endpoints and members
	text   string
}

// tenantSign describes a sign that the PBX has other tenants; empty if there is none.
func (p *pbxModel) tenantSign() string {
	if p.tenantID {
		return "its channels have tenant IDs"
	}
	if second, names := p.Now.Unix(), len(p.DialStrings)+len(p.Members); p.lastSign.second != second || p.lastSign.names != names {
		p.lastSign = tenantSign{second, names, p.findTenant()}
	}
	return p.lastSign.text
}

func (p *pbxModel) findTenant() string {
	switch endpoint := p.ForeignEndpoint(); {
	case endpoint != "":
		return "endpoint " + endpoint + " seems to be another tenant's"
	case p.hasTenants():
		return "a queue member seems to be another tenant's"
	}
	return ""
}
