package freeswitch

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/esl"
)

// The evidence of which tenant owns a channel, and whose dialplan it runs. Package callgraph draws the
// boundary from it.

// contextOf returns the dialplan context in a switch's settings.
func contextOf(options []*fsmpb.Option) string {
	s := setting.Of[Settings](options)
	return cmp.Or(s.Context, s.Domain)
}

// ownerOf is callgraph.Directory.Owner. Only other tenants' phones and queues keep their domain.
func (t *tenant) ownerOf(name string) callgraph.Side {
	if !strings.Contains(name, "@") {
		if t.names.DN(name) == "" {
			return callgraph.NoSide
		}
		return callgraph.OwnSide
	}
	if _, own := t.queue(name); own {
		return callgraph.OwnSide
	}
	_, domain, _ := strings.Cut(name, "@")
	return t.ownerOfContext(domain)
}

// ownerOfContext returns the tenant of a context. A tenant that is no switch is recognised by a context
// that is named after a domain, as in beta.example or public@beta.example.
func (t *tenant) ownerOfContext(context string) callgraph.Side {
	switch domain := context[strings.LastIndexByte(context, '@')+1:]; {
	case context == t.context, domain == t.domain:
		return callgraph.OwnSide
	case strings.Contains(domain, "."):
		return callgraph.ForeignSide
	}
	return t.names.Neighbours.OfContext(context)
}

// dialplanOf returns the tenant whose dialplan an event's channel runs. A dialled channel has its dialler's
// context, or default if a queue or a command has dialled it.
func (t *tenant) dialplanOf(e esl.Event) callgraph.Side {
	if isOutbound(e) && e["Caller-Context"] == "default" && len(hopsOf(e)) == 0 {
		return callgraph.NoSide
	}
	return t.ownerOfContext(e["Caller-Context"])
}

// hop is a transfer of a channel within the dialplan.
type hop struct{ number, context string }

// hopsOf reads a channel's transfer_history, oldest first. An item is TIME:UUID:bl_xfer:NUMBER/CONTEXT/XML.
func hopsOf(e esl.Event) (hops []hop) {
	for item := range strings.SplitSeq(e[variable+"transfer_history"], "|:") {
		if _, target, ok := strings.Cut(item, ":bl_xfer:"); ok && !isInlineTransfer(target) {
			number, rest, _ := strings.Cut(target, "/")
			context, _, _ := strings.Cut(rest, "/")
			hops = append(hops, hop{number, context})
		}
	}
	return hops
}

// isInlineTransfer reports whether the target of a transfer is an inline of a request.
func isInlineTransfer(target string) bool {
	return strings.HasPrefix(target, inlinePrefix) || strings.HasSuffix(target, "/"+nextDialplan)
}

// originOf returns the tenant whose dialplan has first had an event's channel.
func (t *tenant) originOf(e esl.Event) callgraph.Side {
	for _, h := range hopsOf(e) {
		if side := t.ownerOfContext(h.context); side != callgraph.NoSide {
			return side
		}
	}
	return t.dialplanOf(e)
}

// publicNumber returns the number with which a channel has last passed a context of no tenant, or "".
func (t *tenant) publicNumber(e esl.Event) (number string) {
	for _, h := range hopsOf(e) {
		if t.ownerOfContext(h.context) == callgraph.NoSide {
			number = h.number
		}
	}
	return number
}

// callsPublicNumber reports whether an event's channel is a loopback that has called a public number.
// Unless its other half is the tenant's too, the graph ends between the two.
func (t *tenant) callsPublicNumber(e esl.Event) bool {
	return isLoopback(e) && !isOutbound(e) && t.publicNumber(e) != ""
}

// asForeignCaller makes such a loopback a party. Its original caller ID is that of the call on hold.
func asForeignCaller(s callgraph.Sighting, e esl.Event) callgraph.Sighting {
	s.Name, s.Origin = partyName(s.ID, external), callgraph.ForeignSide
	s.Number, s.CallerName = e["Caller-Caller-ID-Number"], ""
	return s
}

// locate takes the dialplan of an event's channel. An event has all of the channel's variables, so those
// of one that arrives from another tenant are that tenant's.
func (p *pbxModel) locate(c *callgraph.Channel, e esl.Event) {
	if !c.InCall() {
		return
	}
	if c.Endpoint == external && !c.WasDialled() && p.comesFromNeighbour(e) { // it may be known only from a dial
		p.Disown(c)
	}
	side, overtaken := p.dialplanOf(e), e.Sequence() < c.MoveEvent
	if side == callgraph.ForeignSide || c.HasForeignData() || overtaken && c.Call.Crosses() {
		p.DisownData(c, func(name string) string { return e[variable+name] })
	}
	if runsDialplan(e) && !overtaken {
		p.Locate(c, side, p.publicNumber(e))
	}
}

// comesFromNeighbour reports whether an event's channel is another tenant's party.
func (p *pbxModel) comesFromNeighbour(e esl.Event) bool {
	_, domain := userOf(e)
	isPhone := domain != "" && p.ownerOfContext(domain) == callgraph.ForeignSide
	return isPhone || p.originOf(e) == callgraph.ForeignSide || p.callsPublicNumber(e)
}

// hasCallData reports whether a channel's variables are its call's attached data. The caller's are, but
// clients' values are not written to a channel that another tenant can read.
func hasCallData(c *callgraph.Channel) bool {
	if !c.InCall() || c.IsConsulting() || c.HasForeignData() {
		return false
	}
	caller := c.Call.Caller()
	return caller == c || caller == nil || caller.IsShared() && c.Talks()
}

// runsDialplan reports whether an event is a step of its channel's dialplan. Any other has the context of
// an earlier step, although a transfer may be under way.
func runsDialplan(e esl.Event) bool {
	switch e.Name() {
	case "CHANNEL_EXECUTE", "conference::maintenance", "valet_parking::info":
		return true
	case "CHANNEL_PROGRESS", "CHANNEL_PROGRESS_MEDIA", "CHANNEL_ANSWER":
		return !isOutbound(e)
	case "CHANNEL_HANGUP":
		return !isOutbound(e) && !isAnswered(e)
	}
	return e["CC-Action"] == "member-queue-start"
}

// bridgedPeer returns the channel with an ID that is bridged to c, or nil. Another tenant's transfer can
// bring one whose events were not this tenant's.
func (p *pbxModel) bridgedPeer(c *callgraph.Channel, id string) *callgraph.Channel {
	if known := p.Touch(id); known != nil || !c.Call.HasOuterParty() {
		return known
	}
	return p.See(callgraph.Sighting{ID: id, Name: partyName(id, external), Phase: callgraph.PhaseUp, Origin: callgraph.ForeignSide})
}

// isReplaced reports whether another channel takes the place of one that hangs up.
func isReplaced(e esl.Event) bool {
	return e[variable+"refer_uuid"] != "" || e[variable+"transfer_disposition"] == "replaced" || e[variable+"loopback_hangup_cause"] == "bowout"
}
