package xsiviews

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/transport/xsi"
)

// services has the services by the packages that report them.
var services = map[xsi.Package]xsi.ServiceName{
	xsi.PackageDoNotDisturb:           xsi.ServiceDoNotDisturb,
	xsi.PackageCallForwardingAlways:   xsi.ServiceCallForwardingAlways,
	xsi.PackageCallForwardingBusy:     xsi.ServiceCallForwardingBusy,
	xsi.PackageCallForwardingNoAnswer: xsi.ServiceCallForwardingNoAnswer,
}

// ServiceOf returns the service whose setting a package reports, if there is one.
func ServiceOf(p xsi.Package) (xsi.ServiceName, bool) {
	name, ok := services[p]
	return name, ok
}

// ServicePackage returns the package that has a service's event, or "" for any other event.
func ServicePackage(t xsi.EventType) xsi.Package {
	for p, name := range services {
		if t == eventOf(name) {
			return p
		}
	}
	return ""
}

func eventOf(name xsi.ServiceName) xsi.EventType { return xsi.EventType(name + "Event") }

// service is one user's service, by the type of its event.
type service struct {
	device string
	event  xsi.EventType
}

// KnowsService reports whether a service's setting has been reported since the device's last gap.
func (vs *Views) KnowsService(device string, name xsi.ServiceName) bool {
	return vs.services[service{device, eventOf(name)}]
}

// ForgetServices notes that the reported settings of a device may be outdated.
func (vs *Views) ForgetServices(device string) {
	vs.changed[device] = true
	for _, name := range services {
		delete(vs.services, service{device, eventOf(name)})
	}
}

// MapService maps the response to a query for a service.
func (vs *Views) MapService(device string, name xsi.ServiceName, s *xsi.Service) []*fsmpb.Fact {
	vs.changed[device] = true
	return vs.Map(device, &xsi.ServiceEvent{Type: eventOf(name), Active: s.Active, ForwardTo: s.ForwardTo})
}

// forwardTypes are the forwardingTypes of ECMA-323 for the forwardings.
var forwardTypes = map[xsi.EventType]string{
	xsi.CallForwardingAlways:   "forwardImmediate",
	xsi.CallForwardingBusy:     "forwardBusy",
	xsi.CallForwardingNoAnswer: "forwardNoAns",
}

// serviceFacts maps the setting of do not disturb or of a forwarding.
func (vs *Views) serviceFacts(device string, e *xsi.ServiceEvent) []*fsmpb.Fact {
	on := e.Active != nil && *e.Active && !e.Unassigned
	if e.Type == xsi.DoNotDisturb {
		return featureFacts(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_DO_NOT_DISTURB, On: on})
	}
	kind, ok := forwardTypes[e.Type]
	if !ok {
		return nil
	}
	forward := &fsmpb.Forward{Type: kind, On: on, Destination: xsiusers.Number(e.ForwardTo)}
	if g, hosts := vs.users.GuestAt(device); hosts && !on && e.Type == xsi.CallForwardingAlways {
		forward.On, forward.Destination = true, g.Agent // the event is the guest's, to whom the host is forwarded
	}
	return featureFacts(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_FORWARDING, On: forward.On, Forward: forward})
}

func featureFacts(device string, e *fsmpb.FeatureEvent) []*fsmpb.Fact {
	e.Via, e.Device = device, device
	return []*fsmpb.Fact{{Body: &fsmpb.Fact_Feature{Feature: e}}}
}
