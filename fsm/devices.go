package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Device finds a device by its ID or an alias.
func (s *State) Device(sw, id string) (*Device, bool) { return dataOf(s).Device(sw, id) }

// DeviceID resolves an alias, and returns any other ID unchanged.
func (s *State) DeviceID(sw, id string) string { return dataOf(s).DeviceID(sw, id) }

// Devices yields a switch's devices by ID, or those of all switches if sw is empty.
func (s *State) Devices(sw string) iter.Seq[*Device] { return dataOf(s).DevicesOf(sw) }

// Aliased yields a switch's devices once for each of their aliases that has a prefix.
//
//go:noinline
func (s *State) Aliased(sw, prefix string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		for _, id := range state.Under(&dataOf(s).Aliases, state.DeviceKey(sw, prefix)) {
			if !yield(dataOf(s).Devices.At(state.DeviceKey(sw, id))) {
				return
			}
		}
	}
}

// DevicesAfter is Devices, starting after device after of switch afterSwitch.
//
//go:noinline
func (s *State) DevicesAfter(sw, afterSwitch, after string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		for _, d := range dataOf(s).Devices.From(state.DeviceKey(afterSwitch, after) + state.Sep) {
			switch {
			case sw != "" && d.Switch > sw:
				return
			case (sw == "" || d.Switch == sw) && !yield(d):
				return
			}
		}
	}
}

// ProvisionedCount is the number of provisioned DNs of all switches.
//
//go:noinline
func (s *State) ProvisionedCount() int { return dataOf(s).ProvisionedCount() }

// Queues lists the ACD devices of all switches.
func (s *State) Queues() []*Device { return dataOf(s).Queues() }

// AgentAt is the device at which an agent is logged on, or empty.
func (s *State) AgentAt(sw, agent string) string { return dataOf(s).AgentAt(sw, agent) }

// Wanted reports whether a device needs a monitor at the switch: a client monitors it, or the whole
// switch is monitored.
func (s *State) Wanted(d *Device) bool { return dataOf(s).Wanted(d) }

// Reported reports whether the switch sends the events of a device, which may be nil.
func (s *State) Reported(d *Device) bool { return d != nil && dataOf(s).Reported(d) }

// Unwatched yields a switch's devices whose monitor must be started or stopped.
//
//go:noinline
func (s *State) Unwatched(sw string) iter.Seq[*Device] { return dataOf(s).Unwatched(sw) }

// Unverified yields a switch's monitored devices that wait for a snapshot.
//
//go:noinline
func (s *State) Unverified(sw string) iter.Seq[*Device] { return dataOf(s).Unverified(sw) }

// Verified reports whether a device, which may be nil, is not due for a snapshot.
//
//go:noinline
func (s *State) Verified(d *Device) bool { return d != nil && dataOf(s).Verified(d) }

// CallVerified reports whether all parties of a call are known.
//
//go:noinline
func (s *State) CallVerified(c *Call) bool { return dataOf(s).CallVerified(c) }

// Unaudited yields a switch's devices that have stayed verified across a takeover, and have had no
// snapshot since.
//
//go:noinline
func (s *State) Unaudited(sw string) iter.Seq[*Device] { return dataOf(s).Unaudited(sw) }

// UnverifiedCount is the number of devices that wait for a snapshot, on all switches.
func (s *State) UnverifiedCount() (n int) { return dataOf(s).UnverifiedCount() }

// Refused yields the wanted devices that a switch refused to monitor in its present epoch.
//
//go:noinline
func (s *State) Refused(sw string) iter.Seq[*Device] { return dataOf(s).Refused(sw) }

// DefaultRouted yields a switch's route points that have a default route.
//
//go:noinline
func (s *State) DefaultRouted(sw string) iter.Seq[*Device] { return dataOf(s).DefaultRouted(sw) }

// MonitoredIn yields a switch's devices with a given MonitoredEpoch.
//
//go:noinline
func (s *State) MonitoredIn(sw string, epoch uint64) iter.Seq[*Device] {
	return dataOf(s).MonitoredIn(sw, epoch)
}

// Tally is the size and an order-independent checksum of a set of monitors.
type Tally struct {
	Count int
	Sum   uint64
}

// Add counts a device's monitor, started with the given private data.
func (t *Tally) Add(device string, data []byte) { (*state.Tally)(t).Add(device, data) }

// Remove undoes Add.
func (t *Tally) Remove(device string, data []byte) { (*state.Tally)(t).Remove(device, data) }

// MonitorsIn is the tally of the devices that MonitoredIn yields.
func (s *State) MonitorsIn(sw string, epoch uint64) Tally {
	return Tally(dataOf(s).MonitorsIn(sw, epoch))
}

// Demand changes whenever a device of the switch becomes wanted, unwanted or released, or its
// clients want other private data in its MonitorStart.
func (s *State) Demand(sw string) Tally { return Tally(dataOf(s).Demand(sw)) }

// Census is the size of one switch's state.
type Census struct{ Devices, Monitored, Unverified, Calls int }

// Census counts a switch's objects in constant time.
func (s *State) Census(sw string) Census { return Census(dataOf(s).Census(sw)) }

// WantedMonitors counts the wanted monitors of a switch that run or are being started.
func (s *State) WantedMonitors(sw string) int { return dataOf(s).WantedMonitors(sw) }

// Routable reports whether a device can take calls, as far as the cluster knows.
func Routable(s *State, d *Device) bool { return requests.Routable(dataOf(s), d) }

// StillVerified reports whether a CSTA device's events have had no gap since a snapshot verified it.
func (s *State) StillVerified(d *Device) bool { return dataOf(s).StillVerified(d) }
