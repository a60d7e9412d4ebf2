package activity

import "slices"

// A client chooses the names of its requests and their elements, so their numbers are bounded.
const (
	maxServices = 128
	maxDetails  = 16
	// otherServices counts the requests beyond maxServices.
	otherServices = "(others)"
)

// ServiceUse counts one kind of request that a client has sent to a switch on trial. It has the names of
// elements and errors, and never their values.
type ServiceUse struct {
	Client, Switch, Service string
	// Rejected and Altered count those that the cluster would reject or alter after the trial too.
	Sent, Rejected, Altered uint64
	// Errors are those of the rejected requests, and Dropped the elements that the altered ones would lose.
	Errors, Dropped []string
}

type trialRecord struct{ uses []*ServiceUse }

func (t *trialRecord) useOf(sw, service string) *ServiceUse {
	for _, u := range t.uses {
		if u.Switch == sw && u.Service == service {
			return u
		}
	}
	if len(t.uses) >= maxServices && service != otherServices {
		return t.useOf(sw, otherServices)
	}
	u := &ServiceUse{Switch: sw, Service: service}
	t.uses = append(t.uses, u)
	return u
}

func (r Recorder) updateUse(service string, change func(*ServiceUse)) {
	r.update(func(x *Contact) {
		if x.trial == nil {
			x.trial = new(trialRecord)
		}
		change(x.trial.useOf(r.Switch, printable(service)))
	})
}

// Sent counts a request, and the elements that would not reach the switch.
func (r Recorder) Sent(service string, dropped []string) {
	r.updateUse(service, func(u *ServiceUse) {
		u.Sent++
		if len(dropped) > 0 {
			u.Altered++
			u.Dropped = addDetails(u.Dropped, dropped...)
		}
	})
}

// WouldReject records the error for a request that Sent has counted.
func (r Recorder) WouldReject(service, reason string) {
	r.updateUse(service, func(u *ServiceUse) {
		u.Rejected++
		u.Errors = addDetails(u.Errors, reason)
	})
}

func addDetails(list []string, details ...string) []string {
	for _, detail := range details {
		detail = printable(detail)
		if len(list) < maxDetails && !slices.Contains(list, detail) {
			list = append(list, detail)
		}
	}
	return list
}

// ServiceUses returns those of all clients, in no order.
func (r *Register) ServiceUses() (all []ServiceUse) {
	r.eachContact(func(c Client, x *Contact) {
		if x.trial == nil {
			return
		}
		for _, u := range x.trial.uses {
			own := *u
			own.Client = c.Name
			own.Errors = slices.Clone(u.Errors)
			own.Dropped = slices.Clone(u.Dropped)
			all = append(all, own)
		}
	})
	return all
}
