package amilink

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// Asterisk names endpoints, queues and queue members; clients name DNs. Every translation between
// the two is in this file. The picture stores and reports DNs only, so a DN with several endpoints
// has one connection in a call and one agent state.

// directory is the configuration that names are resolved against.
type directory struct {
	wanted  func(device string) bool // the device is monitored
	dn      func(name string) string // the DN with this number or alias; empty: none
	aliases func(dn string) []string
	kind    func(dn string) fsmpb.DeviceKind
	context string // the dialplan context of the PBX's own phones

	variables []string                             // that are attached data
	agentIDs  bool                                 // members' names are agent IDs
	released  func() bool                          // the cluster is below level 12; nil: it is not
	routes    func() bool                          // the cluster takes route requests
	keep      func(secret []byte) *fsmpb.SecretRef // stores collected digits outside the Raft log; nil: they are dropped
}

func newDirectory(state driver.State, own *Settings) directory {
	d := directory{wanted: state.Wanted, aliases: state.Aliases, kind: state.Kind, context: own.Context, variables: own.Variables.Items(), agentIDs: own.AgentIDs}
	d.routes = func() bool { return driver.Routes(state) }
	if notebook, ok := state.(driver.Notebook); ok {
		d.released = func() bool { return !notebook.KeepsNotes() }
	}
	if names, ok := state.(driver.Directory); ok {
		d.dn = names.DN
		return d
	}
	d.dn = func(name string) string {
		if state.Wanted(name) {
			return name
		}
		return ""
	}
	return d
}

// asReleased reports whether nodes of an earlier release may stand by. They must derive the same calls
// from the same events, so rooms, recalls, screening and tenants are interpreted as they do it.
func (d directory) asReleased() bool { return d.released != nil && d.released() }

// resolve returns the DN for a name, or the name itself if it is not a DN or an alias.
func (d directory) resolve(name string) string { return cmp.Or(d.dn(name), name) }

// names returns a DN followed by its aliases.
func (d directory) names(dn string) []string { return append([]string{dn}, d.aliases(dn)...) }

// inner are the technologies of channels that Asterisk makes for itself.
var inner = []string{"Local", "AsyncGoto", "Surrogate", "Parked", "Bridge", "Message", "CBAnn", "CBRec", "Announcer", "Recorder", "Snoop"}

// split splits a channel name, PJSIP/1001-0000004c, into its dial string and its endpoint.
func split(name string) (dialString, endpoint string) {
	dialString = name
	if i := strings.LastIndexByte(name, '-'); i > 0 {
		dialString = name[:i]
	}
	_, endpoint, _ = strings.Cut(dialString, "/")
	return dialString, endpoint
}

// endpointOf returns the endpoint of a channel; empty for Asterisk's internal channels.
func endpointOf(name string) string {
	if tech, _, _ := strings.Cut(name, "/"); slices.Contains(inner, tech) {
		return ""
	}
	_, endpoint := split(name)
	return endpoint
}

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789*#+") == "" }

// address returns an extension or caller ID if it can identify a party, else "". Single letters
// are the dialplan's special extensions (s, i, t, h), which Dial also copies into caller IDs.
func address(s string) string {
	if len(s) == 1 && !isNumber(s) || len(s) > 64 || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return ""
	}
	return strings.Clone(s)
}

// identify sets the device of a new channel. An endpoint that is a DN or an alias is that DN. An
// endpoint with a numeric name is a phone if it presents that number or is in the phones' context.
// Any other endpoint, such as a trunk named after its account number, stands for an external party.
func (p *picture) identify(c *channel, number, context string) {
	if c.endpoint = endpointOf(c.name); c.endpoint == "" {
		return
	}
	c.preset = address(number) != ""
	switch dn := p.dn(c.endpoint); {
	case dn != "":
		c.device, c.phone = dn, true
	case isNumber(c.endpoint) && (number == c.endpoint || context != "" && context == p.context):
		c.device, c.phone = c.endpoint, true
	default:
		c.device = p.external(c, number)
	}
}

// external returns the device for an external party's number. Callers can claim any number, so one
// that belongs to the PBX counts as no number, and the party is known by its trunk's name.
func (p *picture) external(c *channel, number string) string {
	if number = address(number); number == "" || p.dn(number) != "" || p.dial[number] != "" {
		return c.endpoint
	}
	return number
}

// identifyDialled corrects the device of a dialled channel from its dial string. The caller ID of
// such a channel is only the caller's current extension, or the ID that an Originate presents.
func (p *picture) identifyDialled(c *channel, dialString, number string) {
	if c.wire() || p.dn(c.endpoint) != "" || c.call.part(c.device) != nil {
		return
	}
	tech, _, _ := strings.Cut(c.name, "/")
	if t, rest, ok := strings.Cut(dialString, "/"); ok && strings.EqualFold(t, tech) {
		dialString = rest
	}
	dialled, uri := dialledNumber(dialString)
	switch {
	case dialString == c.endpoint && isNumber(c.endpoint):
		c.device, c.phone = c.endpoint, true
	case dialled == "" || uri && (c.phone || c.preset): // the URI is a phone's registered contact
	case isNumber(number) && (strings.HasSuffix(number, dialled) || strings.HasSuffix(dialled, number)):
		c.device, c.phone = p.external(c, number), false // as the user dialled it, with or without a prefix
	default:
		c.device, c.phone = p.external(c, dialled), false
	}
}

// dialledNumber finds the number in a dial string without its technology: 5550142@trunk,
// trunk/5550142, g0/5550142 or trunk/sip:5550142@host. It reports whether it came from a URI.
func dialledNumber(dialString string) (number string, uri bool) {
	first, rest, _ := strings.Cut(dialString, "/")
	for _, scheme := range []string{"sip:", "sips:", "tel:"} {
		if after, ok := strings.CutPrefix(rest, scheme); ok {
			rest, uri = after, true
		}
	}
	if user, _, ok := strings.Cut(first, "@"); ok && isNumber(user) && (rest == "" || uri) {
		return user, false
	}
	if end := strings.IndexAny(rest, "@/;?"); end >= 0 {
		rest = rest[:end]
	}
	if !isNumber(rest) {
		return "", false
	}
	return rest, uri
}

// distinct is the device of an external party whose number is already in its call, as with two
// anonymous callers. The suffix is the channel's counter, which is the same on every node.
func (c *channel) distinct() string {
	dialString, _ := split(c.name)
	suffix := c.name[len(dialString):]
	return strings.TrimSuffix(c.device, suffix) + suffix
}

// collides reports whether another party in a call has the device of the external party c.
func (c *channel) collides(in *call) bool {
	return !c.wire() && !c.phone && in.find(func(x *channel) bool { return x != c && x.device == c.device && x.talks() }) != nil
}

// setDevice changes the device of a channel and of its connection, without an event.
func (c *channel) setDevice(device string) {
	was := c.device
	if c.device = device; c.call == nil || c.call.find(func(x *channel) bool { return x.device == was }) != nil {
		if c.call != nil && c.call.part(device) == nil && c.state() != fsmpb.ConnectionState_NULL {
			c.call.parts = append(c.call.parts, &part{device: device, state: c.state()})
		}
		return
	}
	if c.call.part(device) != nil {
		c.call.parts = slices.DeleteFunc(c.call.parts, func(x *part) bool { return x.device == was })
	} else if x := c.call.part(was); x != nil {
		x.device = device
	}
	if c.call.calling == was {
		c.call.calling = device
	}
}

// claim gives a DN the channels and queue entries that were first seen before it, or one of its
// aliases, was configured.
func (p *picture) claim(dn string) {
	names := p.names(dn)
	for _, c := range p.channels {
		if c.device != dn && slices.Contains(names, c.endpoint) {
			c.phone = true
			c.setDevice(dn)
			p.changed.channel(c)
		}
		if c.queue != dn && slices.Contains(names, c.queue) {
			if x := c.call.part(c.queue); x != nil && c.call.part(dn) == nil {
				x.device = dn
			}
			c.queue = dn
			p.changed.channel(c)
		}
	}
	for _, alias := range names[1:] {
		if a := p.agents[alias]; a != nil && p.agents[dn] == nil {
			delete(p.agents, alias)
			p.agents[dn] = a
			for _, x := range a.members {
				p.members[x.memberKey] = dn
			}
			for id := range a.busy {
				if c := p.channels[id]; c != nil {
					c.agent = dn
				}
			}
			for i, t := range p.due {
				if t.device == alias {
					p.due[i].device = dn
				}
			}
			p.changed = nil
		}
	}
}

// learn records the dial string of a phone that Asterisk's device list lacks.
func (p *picture) learn(c *channel) {
	if dialString, _ := split(c.name); c.phone && p.dn(c.endpoint) != "" {
		p.dial[c.endpoint] = dialString
	}
}

// endpoint returns the endpoint to call for a DN: the first of its names that is registered, else
// the first that Asterisk knows. The DN is in service unless that endpoint is unregistered.
func (p *picture) endpoint(dn string) string {
	known := ""
	for _, name := range p.names(dn) {
		if p.dial[name] != "" && !p.away[name] {
			return name
		}
		if p.dial[name] != "" {
			known = cmp.Or(known, name)
		}
	}
	return cmp.Or(known, dn)
}

// dialString returns the channel to originate for a DN.
func (p *picture) dialString(dn string) string {
	name := p.endpoint(dn)
	return cmp.Or(p.dial[name], "PJSIP/"+name)
}

// queueName returns Asterisk's name for the queue that a client calls group.
func (p *picture) queueName(group string) string {
	if !p.queues[group] {
		for _, name := range p.names(p.resolve(group)) {
			if p.queues[name] {
				return name
			}
		}
	}
	return group
}

// placeholder stands for the DN in the settings member_interface and member_state_interface.
const placeholder = "{dn}"

// newMember returns the interfaces with which a DN joins a queue: those of the settings, else those
// that it has in all of its other queues, else its endpoint.
func (p *picture) newMember(dn string, own *Settings) (interf, stateInterface string) {
	interf, stateInterface = p.dialString(dn), p.dialString(dn)
	if a := p.agents[dn]; a != nil && len(a.members) > 0 && own.MemberInterface == "" {
		if first := a.members[0]; !slices.ContainsFunc(a.members, func(x *member) bool { return x.interf != first.interf }) {
			interf, stateInterface = first.interf, cmp.Or(first.stateInterface, stateInterface)
		}
	}
	return cmp.Or(strings.ReplaceAll(own.MemberInterface, placeholder, dn), interf),
		cmp.Or(strings.ReplaceAll(own.MemberStateInterface, placeholder, dn), stateInterface)
}
