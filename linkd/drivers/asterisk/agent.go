package asterisk

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// Queues and their members.

func keyOf(m *ami.Message) callgraph.MemberKey {
	return callgraph.MemberKey{Queue: m.Get("Queue"), Interface: cmp.Or(m.Get("Interface"), m.Get("Location"))}
}

// memberChanged takes an event about a member, or its row in QueueStatus.
func (p *pbxModel) memberChanged(m *ami.Message) {
	key, state := keyOf(m), strings.Clone(m.Get("StateInterface"))
	key.Queue, key.Interface = strings.Clone(key.Queue), strings.Clone(key.Interface)
	p.learnContexts(key, state)
	p.PutMember(p.memberDevice(key, state), callgraph.Member{
		MemberKey: key, StateInterface: state, Name: strings.Clone(cmp.Or(m.Get("MemberName"), m.Get("Name"))), Dynamic: m.Get("Membership") == "dynamic",
		Paused: m.Get("Paused") == "1", Reason: strings.Clone(m.Get("PausedReason")), WrapUp: time.Duration(m.Int("Wrapuptime")) * time.Second,
		Availability: p.availabilityOf(m, cmp.Or(state, key.Interface)),
	})
}

// Values of a member's Status, which is the device state of its state interface.
const (
	statusInUse       = "2"
	statusBusy        = "3"
	statusInvalid     = "4"
	statusUnavailable = "5"
	statusRingInUse   = "7"
	statusOnHold      = "8"
)

func (p *pbxModel) availabilityOf(m *ami.Message, stateInterface string) callgraph.Availability {
	a := callgraph.Availability{LastCall: time.Unix(int64(m.Int("LastCall")), 0), Release: callgraph.AtClearing}
	if strings.HasPrefix(stateInterface, "hint:") || interfaceEndpoint(stateInterface) != "" {
		a.Release = callgraph.AtIdle
	}
	switch status := m.Get("Status"); {
	case status == statusInvalid, status == statusUnavailable:
		a.Reach = fsmpb.Membership_UNREACHABLE
	case status == "", p.DN(interfaceEndpoint(stateInterface)) != "": // the phone's own events show the rest
	case status == statusBusy:
		a.Reach, a.Activity = fsmpb.Membership_REACHABLE, callgraph.Declines
	case status == statusInUse, status == statusRingInUse, status == statusOnHold:
		a.Reach, a.Activity = fsmpb.Membership_REACHABLE, callgraph.InUse
	default:
		a.Reach = fsmpb.Membership_REACHABLE
	}
	return a
}

// agentComplete takes the end of a member's call. Asterisk starts the wrap-up time as soon as the member's
// state interface is idle. After a transfer behind a Local channel, that is long before this event.
func (p *pbxModel) agentComplete(m *ami.Message) {
	key := keyOf(m)
	device := p.deviceOf(key)
	member := p.Agents[device].Member(key)
	if p.WasReleased(member, time.Duration(m.Int("TalkTime"))*time.Second) {
		p.ReleaseAgent(device, p.known(m))
	} else {
		p.CompleteAgent(device, key, p.known(m))
	}
}

// deviceOf returns the device of a queue member. One that left the queue during its call may still be an
// agent through another queue.
func (p *pbxModel) deviceOf(key callgraph.MemberKey) string {
	if device, ok := p.Members[key]; ok {
		return device
	}
	return p.memberDevice(key, "")
}

// TakeQueues takes the queues and members of a model that was loaded from lists.
func (p *pbxModel) TakeQueues(loaded *pbxModel) {
	p.contexts = loaded.contexts
	p.TakeMembers(loaded.Graph)
}

// placeholder stands for the DN in the settings member_interface and member_state_interface.
const placeholder = "{dn}"

// newMember returns the interfaces with which a DN joins a queue: those of the settings, else those
// that it has in all of its other queues, else its endpoint.
func (p *pbxModel) newMember(dn string, own *Settings) (interf, stateInterface string) {
	interf, stateInterface = p.dialString(dn), p.dialString(dn)
	if a := p.Agents[dn]; a != nil && len(a.Members) > 0 && own.MemberInterface == "" {
		if first := a.Members[0]; !slices.ContainsFunc(a.Members, func(x *callgraph.Member) bool { return x.Interface != first.Interface }) {
			interf, stateInterface = first.Interface, cmp.Or(first.StateInterface, stateInterface)
		}
	}
	return cmp.Or(strings.ReplaceAll(own.MemberInterface, placeholder, dn), interf),
		cmp.Or(strings.ReplaceAll(own.MemberStateInterface, placeholder, dn), stateInterface)
}
