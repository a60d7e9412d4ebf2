package xsilink

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// forwardTypes are the forwardingTypes of ECMA-323 for the forwardings.
var forwardTypes = map[xsi.EventType]string{
	xsi.CallForwardingAlways:   "forwardImmediate",
	xsi.CallForwardingBusy:     "forwardBusy",
	xsi.CallForwardingNoAnswer: "forwardNoAns",
}

// serviceFact maps how do not disturb or a forwarding is set; nil: it is neither.
func (vs *views) serviceFact(device string, e *xsi.ServiceEvent) *fsmpb.Fact {
	on := e.Active != nil && *e.Active && !e.Unassigned
	if e.Type == xsi.DoNotDisturb {
		return feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, On: on})
	}
	kind, ok := forwardTypes[e.Type]
	if !ok {
		return nil
	}
	to := number(e.ForwardTo)
	if g, hosts := vs.desks.guestAt(device); hosts && !on && e.Type == xsi.CallForwardingAlways {
		on, to = true, g.agent // the event is the guest's, to whom the host is forwarded
	}
	return feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_FORWARDING, On: on, Forward: &fsmpb.Forward{Type: kind, On: on, Destination: to}})
}

func feature(device string, e *fsmpb.FeatureEvent) *fsmpb.Fact {
	e.Via, e.Device = device, device
	return &fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: e}}
}

// How do not disturb and the forwardings were set while nobody listened: the interface's
// public facts don't say whether a subscription or its refresh tells. So each is asked
// for once, behind everything else, when a user is first subscribed to, and after each gap. An event
// counts for more than the answer, which may be older. A new leader does not ask again, because the
// answer could overtake events that are still to be redelivered.

// services are the services by the packages that tell of them.
var services = map[xsi.Package]xsi.ServiceName{
	xsi.PackageDoNotDisturb:           xsi.ServiceDoNotDisturb,
	xsi.PackageCallForwardingAlways:   xsi.ServiceCallForwardingAlways,
	xsi.PackageCallForwardingBusy:     xsi.ServiceCallForwardingBusy,
	xsi.PackageCallForwardingNoAnswer: xsi.ServiceCallForwardingNoAnswer,
}

// serviceOf is one user's service, by the type of its event.
type serviceOf struct {
	device string
	event  xsi.EventType
}

func serviceNamed(device string, name xsi.ServiceName) serviceOf {
	return serviceOf{device, xsi.EventType(name + "Event")}
}

// forgetServices notes that a device's service events may be outdated.
func (vs *views) forgetServices(device string) {
	vs.changed[device] = true
	for _, name := range services {
		delete(vs.services, serviceNamed(device, name))
	}
}

// recheckServices queries a device's services after a gap, unless that is already queued. It must be
// called in turn.
func (vs *views) recheckServices(device string) {
	vs.forgetServices(device)
	for _, p := range vs.subs.packages(device) {
		name, ok := services[p]
		if of := serviceNamed(device, name); ok && !vs.looking[of] {
			vs.looking[of] = true
			vs.lookLater(device, name)
		}
	}
}

// refreshServices refreshes the extra subscriptions to services that an earlier link has made. The server
// then repeats their events (§4.7.8, §4.7.13), whose numbers show whether it has dropped any since.
func (s *subscriptions) refreshServices(device string) {
	for _, p := range s.packages(device) {
		if _, ok := services[p]; ok {
			s.refreshPackage(device, p)
		}
	}
}

// lookAtServices asks how the services of a device are.
func (vs *views) lookAtServices(device string) {
	for _, p := range vs.subs.packages(device) {
		if name, ok := services[p]; ok {
			vs.lookLater(device, name)
		}
	}
}

func (vs *views) lookLater(device string, name xsi.ServiceName) {
	dropped := func(error) { delete(vs.looking, serviceNamed(device, name)) }
	vs.afterBackOff(driver.Idle, forQuerying, func(ctx context.Context) { vs.lookAt(ctx, device, name) }, dropped)
}

func (vs *views) lookAt(ctx context.Context, device string, name xsi.ServiceName) {
	of := serviceNamed(device, name)
	told := false
	if vs.InTurn(func() { told = vs.services[of]; delete(vs.looking, of) }); told {
		return
	}
	began := time.Now()
	s, err := vs.client.User(vs.userID(device)).Service(ctx, name)
	if err = vs.took(began, err); err != nil {
		if errors.Is(err, xsi.ErrOverload) && vs.subs.Watches(device) {
			vs.lookLater(device, name)
		} else if ctx.Err() == nil && !refused(err) { // who lacks the service has it off
			vs.log.Info("cannot query a user service: its state is unknown until it changes", "device", device, "service", name, "error", err)
		}
		return
	}
	vs.InTurn(func() {
		if !vs.services[of] && vs.subs.Watches(device) {
			vs.services[of], vs.changed[device] = true, true
			vs.Tell(vs.serviceFact(device, &xsi.ServiceEvent{Type: of.event, Active: s.Active, ForwardTo: s.ForwardTo}))
		}
	})
}
