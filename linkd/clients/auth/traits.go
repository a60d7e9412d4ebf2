package auth

import "github.com/holdline/holdline/fsm"

// Traits describe how the queues of one kind of switch work. The zero value describes a CSTA switch.
type Traits struct {
	// GlobalQueues means that the tenants of one server share one set of queue names.
	GlobalQueues bool
	// Softswitch means that the driver logs an agent on to each queue separately.
	Softswitch bool
}

// Protocols has the traits of each link protocol, by its name. The daemon fills it from the drivers.
type Protocols map[string]Traits

// Of returns the traits of a switch's protocol.
func (p Protocols) Of(v *fsm.State, sw string) Traits {
	s, _ := v.Switch(sw)
	return p[s.GetProtocol()]
}
