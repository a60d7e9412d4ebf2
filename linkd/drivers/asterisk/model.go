package asterisk

import (
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// pbxModel is a connection's graph of channels, and translates Asterisk's events into its operations.
type pbxModel struct {
	*callgraph.Graph
	contexts map[string]bool // in which the queues that are DNs have members
	tenantID bool            // a channel has had a tenant ID
	lastSign tenantSign
	event    *summary // of the event that is being taken, or is about to be; nil between events

	savedContexts map[string]string // the transfer contexts that are yet to be restored, by Uniqueid
}

func newModel(names callgraph.Directory) *pbxModel {
	p := &pbxModel{Graph: callgraph.New(names), contexts: make(map[string]bool), savedContexts: make(map[string]string)}
	p.TenantSign = p.tenantSign
	return p
}

// CallGraph implements softswitch.Model.
func (p *pbxModel) CallGraph() *callgraph.Graph { return p.Graph }

// Replace implements softswitch.Model.
func (p *pbxModel) Replace(old *pbxModel) { p.tenantID = old.tenantID }

// Take implements softswitch.Model.
func (p *pbxModel) Take(m *ami.Message) {
	p.event = p.summaryOf(m)
	defer func() { p.event = nil }()
	p.Apply(p.event.at, func() {
		if f := handlers[m.Event()]; f != nil {
			p.tenantID = p.tenantID || m.Event() == "Newchannel" && m.Get("Tenantid") != ""
			p.locate(p.known(m), m)
			if mayStartRecord(m) {
				p.present(p.known(m), m)
			}
			f(p, m)
		}
	})
}

// seen returns the channel that an event describes with the headers of a prefix, or nil.
func (p *pbxModel) seen(m *ami.Message, prefix string) *callgraph.Channel {
	event := p.summaryOf(m)
	switch prefix {
	case "":
		c := p.See(event.channel)
		p.present(c, m)
		return c
	case "Dest":
		return p.See(event.dest)
	}
	return p.See(sightingOf(m, prefix))
}

// known returns an event's channel if the graph has it, or nil.
func (p *pbxModel) known(m *ami.Message) *callgraph.Channel {
	return p.Touch(p.summaryOf(m).channel.ID)
}

// sightingOf reads a channel's headers. The graph's phases are words of ChannelStateDesc.
func sightingOf(m *ami.Message, prefix string) callgraph.Sighting {
	return callgraph.Sighting{
		ID: m.Get(prefix + "Uniqueid"), Name: m.Get(prefix + "Channel"), Number: m.Get(prefix + "CallerIDNum"),
		CallerName: m.Get(prefix + "CallerIDName"), Context: m.Get(prefix + "Context"), Phase: m.Get(prefix + "ChannelStateDesc"),
	}
}

// handlers has the events that change the graph. Others, such as AgentCalled, repeat them.
var handlers = map[string]func(*pbxModel, *ami.Message){
	"Newchannel":  (*pbxModel).newChannel,
	"Newstate":    (*pbxModel).newState,
	"VarSet":      (*pbxModel).varSet,
	"LocalBridge": func(p *pbxModel, m *ami.Message) { p.Pair(p.seen(m, "LocalOne"), p.seen(m, "LocalTwo")) },
	"DialBegin":   (*pbxModel).dialBegin,
	"DialState":   (*pbxModel).dialState,
	"DialEnd":     (*pbxModel).dialEnd,
	"BridgeEnter": (*pbxModel).bridgeEnter,
	"BridgeLeave": func(p *pbxModel, m *ami.Message) { p.LeaveBridge(p.known(m), bridgeOf(m)) },
	"BridgeMerge": func(p *pbxModel, m *ami.Message) {
		p.MergeBridges(m.Get("FromBridgeUniqueid"), m.Get("ToBridgeUniqueid"))
	},
	"Hold":               func(p *pbxModel, m *ami.Message) { p.Hold(p.seen(m, ""), true, m.Get("ConnectedLineNum")) },
	"Unhold":             func(p *pbxModel, m *ami.Message) { p.Hold(p.seen(m, ""), false, "") },
	"HangupRequest":      (*pbxModel).hangupRequest,
	"SoftHangupRequest":  (*pbxModel).softHangupRequest,
	"Hangup":             func(p *pbxModel, m *ami.Message) { p.Hangup(p.known(m), m.Int("Cause")) },
	"BlindTransfer":      (*pbxModel).blindTransferred,
	"AttendedTransfer":   (*pbxModel).attendedTransferred,
	"Pickup":             func(p *pbxModel, m *ami.Message) { p.PickUp(p.seen(m, ""), p.seen(m, "Target")) },
	"UnParkedCall":       func(p *pbxModel, m *ami.Message) { p.Unpark(p.seen(m, "Retriever"), p.seen(m, "Parkee")) },
	"ParkedCall":         func(p *pbxModel, m *ami.Message) { p.Park(p.seen(m, "Parkee"), m.Get("ParkingSpace")) },
	"QueueCallerJoin":    (*pbxModel).callerJoins,
	"QueueCallerAbandon": (*pbxModel).callerGivenUp,
	"QueueCallerLeave":   (*pbxModel).callerLeaves,
	"AgentConnect":       func(p *pbxModel, m *ami.Message) { p.ConnectAgent(p.deviceOf(keyOf(m)), p.seen(m, "Dest")) },
	"AgentComplete":      (*pbxModel).agentComplete,
	"QueueMemberAdded":   (*pbxModel).memberChanged,
	"QueueMemberPause":   (*pbxModel).memberChanged,
	"QueueMemberStatus":  (*pbxModel).memberChanged,
	"QueueMemberRemoved": func(p *pbxModel, m *ami.Message) { p.RemoveMember(p.deviceOf(keyOf(m)), keyOf(m)) },
	"DeviceStateChange":  (*pbxModel).deviceState,
}

func (p *pbxModel) newChannel(m *ami.Message) {
	if c := p.seen(m, ""); c != nil {
		p.Create(c, m.Get("Context"), m.Get("Exten"), m.Get("Linkedid") == c.ID)
		p.locate(c, m)
		p.noteExtension(c, m)
	}
}

func (p *pbxModel) newState(m *ami.Message) {
	if c := p.seen(m, ""); c != nil {
		p.EnterPhaseWithPeer(c, m.Get("Exten"), m.Get("ConnectedLineNum"), m.Get("Linkedid") == c.ID)
	}
}

func (p *pbxModel) dialBegin(m *ami.Message) {
	from, to := p.seen(m, ""), p.seen(m, "Dest")
	if !to.InCall() {
		return
	}
	p.identifyDialled(to, m.Get("DialString"), m.Get("DestCallerIDNum"))
	if from == nil && m.Get("DestLinkedid") != to.ID {
		from = p.Channels[m.Get("DestLinkedid")] // it pages several phones
	}
	if from == nil {
		p.Originate(to, m.Get("DestConnectedLineNum"))
	} else {
		p.PresumeQueueDial(p.Channels[m.Get("Linkedid")], from)
		p.BeginDial(from, to, m.Get("Exten"))
	}
}

func (p *pbxModel) dialState(m *ami.Message) {
	if m.Get("DialStatus") == "PROGRESS" {
		p.EarlyMedia(p.seen(m, "Dest"))
	}
}

// unreached are the outcomes of a dial that mean that somebody can't be reached.
var unreached = map[string]string{"BUSY": "busy", "CONGESTION": "networkCongestion", "CHANUNAVAIL": "destOutOfOrder", "INVALIDARGS": "destNotObtainable"}

func (p *pbxModel) dialEnd(m *ami.Message) {
	from, to, status := p.seen(m, ""), p.seen(m, "Dest"), m.Get("DialStatus")
	if to == nil {
		return
	}
	p.ContinueDial(from, to)
	p.EndDial(from, to, callgraph.DialResult{
		Answered: status == "ANSWER", Unconfirmed: mayBeFollowMe(to, m), Forward: m.Get("Forward"), TimedOut: status == "NOANSWER", Failure: unreached[status],
	})
}

// mayBeFollowMe reports whether FollowMe may have called the channel of a DialEnd. It calls Local channels
// and leaves them their own extension, where Dial clears it at the answer.
func mayBeFollowMe(to *callgraph.Channel, m *ami.Message) bool {
	return to.Pair != nil && m.Get("DestExten") == interfaceDevice(to.Name)
}

func (p *pbxModel) bridgeEnter(m *ami.Message) {
	if replaced := m.Get("SwapUniqueid"); replaced != "" {
		p.SwapIntoBridge(p.seen(m, ""), bridgeOf(m), p.Touch(replaced))
	} else {
		p.EnterBridge(p.seen(m, ""), bridgeOf(m))
	}
}

// bridgeOf reads a bridge's headers.
func bridgeOf(m *ami.Message) callgraph.Bridge {
	b := callgraph.Bridge{ID: m.Get("BridgeUniqueid")}
	switch {
	case m.Get("BridgeType") == "agent_hold": // of AgentLogin
		b.Kind = callgraph.AgentBridge
	case m.Get("BridgeTechnology") == "holding_bridge":
		b.Kind = callgraph.HoldingBridge
	case m.Get("BridgeCreator") == "ConfBridge" || m.Get("BridgeType") == "base":
		b.Kind = callgraph.RoomBridge
	}
	return b
}

func (p *pbxModel) hangupRequest(m *ami.Message) {
	p.PartyHangsUp(p.known(m))
	p.RequestHangup(p.known(m), m.Int("Cause"), m.Get("ChannelStateDesc") == "Up")
}

// dialplanEnds is the Cause of the SoftHangupRequest that follows the end of any channel's dialplan. It
// is a flag of Asterisk's, not a Q.850 cause.
const dialplanEnds = 16

func (p *pbxModel) softHangupRequest(m *ami.Message) {
	if m.Int("Cause") == dialplanEnds {
		p.EndDialplan(p.known(m))
	} else {
		p.RequestHangup(p.known(m), 0, false)
	}
}

func (p *pbxModel) blindTransferred(m *ami.Message) {
	if c := p.seen(m, "Transferer"); m.Get("Result") == "Success" {
		p.BlindTransfer(c, m.Get("Extension"))
	}
}

func (p *pbxModel) attendedTransferred(m *ami.Message) {
	switch one, two := p.seen(m, "OrigTransferer"), p.seen(m, "SecondTransferer"); {
	case m.Get("Result") != "Success":
	case m.Get("DestType") == "Threeway":
		p.Conference(one, two)
	case m.Get("DestType") == "App":
		p.AttendedTransfer(one, two, p.Channels[m.Get("TransfereeUniqueid")])
	default:
		p.AttendedTransfer(one, two, nil)
	}
}

// deviceState takes the registration of a phone or trunk.
func (p *pbxModel) deviceState(m *ami.Message) {
	if tech, endpoint, ok := strings.Cut(m.Get("Device"), "/"); ok && tech != "Local" {
		p.SetEndpoint(endpoint, m.Get("Device"), m.Get("State") != "UNAVAILABLE" && m.Get("State") != "INVALID")
		p.SetCallLimit(endpoint, m.Get("State") == "BUSY")
	}
}
