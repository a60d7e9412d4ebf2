package links

import (
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

var _, _ driver.State = driverState{}, serverState{}

// driverState is the state as a link's driver may ask for it.
type driverState struct {
	m        *Manager
	sw, link string
}

func (s driverState) view() *fsm.State { return s.m.o.Group.View() }

// Cluster implements driver.State.
func (s driverState) Cluster() (v *fsm.State, sw string) { return s.view(), s.sw }

func (s driverState) device(id string) *fsm.Device {
	d, _ := s.view().Device(s.sw, id)
	return d
}

// Kind implements driver.State.
func (s driverState) Kind(device string) fsmpb.DeviceKind { return s.device(device).GetKind() }

// Aliases implements driver.State.
func (s driverState) Aliases(device string) []string { return s.device(device).GetAliases() }

// DN implements driver.State.
func (s driverState) DN(name string) string { return s.device(name).GetId() }

// Level implements driver.State.
func (s driverState) Level() uint32 { return s.view().Level() }

// OnTrial implements driver.State.
func (s driverState) OnTrial() bool { return s.view().OnTrial(s.sw) }

// MonitorBarred implements driver.State.
func (s driverState) MonitorBarred(device string) bool { return s.m.budgets.Of(s.sw).Barred(device) }

// HasJournal implements driver.State.
func (s driverState) HasJournal() bool {
	_, ok := s.view().Journal(s.sw)
	return ok
}

// PublicNumbers implements driver.State.
func (s driverState) PublicNumbers() []string {
	sw, _ := s.view().Switch(s.sw)
	for _, o := range sw.GetSettings() {
		if o.Name == "public_numbers" {
			return setting.List(o.Value).Items()
		}
	}
	return nil
}

// ServerSharedWith implements driver.State.
func (s driverState) ServerSharedWith() string {
	v, own := s.view(), make(map[string]bool)
	for l := range v.Links() {
		if l.Switch == s.sw {
			own[strings.ToLower(l.Address)] = true
		}
	}
	for l := range v.Links() {
		if l.Switch != s.sw && own[strings.ToLower(l.Address)] {
			return l.Switch
		}
	}
	return ""
}

// Attachment implements driver.State.
func (s driverState) Attachment(session uint64) uint64 {
	own, _ := s.view().Session(session)
	return own.GetAttachment()
}

// StoredValue implements driver.Store.
func (s driverState) StoredValue(key string) string { return string(s.view().Note(s.sw, key)) }

// StoredValues implements driver.Store.
func (s driverState) StoredValues() map[string]string {
	notes := make(map[string]string)
	for n := range s.view().Notes(s.sw) {
		notes[n.Key] = string(n.Value)
	}
	return notes
}

// Wanted implements driver.State.
func (s driverState) Wanted(device string) bool {
	v := s.view()
	d, _ := v.Device(s.sw, device)
	return v.Wanted(d) || d.GetReleaseMs() != 0
}

// ResponsiveDevice implements driver.State.
func (s driverState) ResponsiveDevice() string {
	for d := range s.view().Devices(s.sw) {
		if d.Silent == 0 {
			return d.Id
		}
	}
	return ""
}

// Epoch implements driver.State.
func (s driverState) Epoch() (claim uint64, others bool) {
	v := s.view()
	sw, _ := v.Switch(s.sw)
	l, _ := v.Link(sw.GetLink())
	other := l.GetNode() != s.m.o.NodeID || l.GetName() != s.link
	return sw.GetEpoch(), sw.GetLinkUp() && other && !s.m.o.Peers.Ended(l.GetNode())
}

// Resynced implements driver.State.
func (s driverState) Resynced(claim uint64) bool {
	for d := range s.view().Devices(s.sw) {
		if d.VerifiedEpoch >= claim {
			return true
		}
	}
	return false
}

// LastEvent implements driver.State.
func (s driverState) LastEvent(device string) driver.EventPosition {
	d := s.device(device)
	return driver.EventPosition{Subscription: d.GetSubscription(), Sequence: d.GetSequence()}
}

// Calls implements driver.State.
func (s driverState) Calls(device string) (parts []driver.Call) {
	v := s.view()
	d, _ := v.Device(s.sw, device)
	for _, id := range d.GetCalls() {
		c, ok := v.Call(id)
		if !ok {
			continue
		}
		p := driver.Call{Tracking: append([]string{c.Linkage}, c.Joined...), Calling: c.Calling.GetId(), Called: c.Called.GetId()}
		talks := false
		for _, x := range c.Connections {
			p.Connections = append(p.Connections, driver.Connection{Device: x.Device, State: x.State})
			if x.State == fsmpb.ConnectionState_CONNECTED || x.State == fsmpb.ConnectionState_HOLD {
				p.Talking++
				talks = talks || x.Device == d.Id
				p.Holds = p.Holds || x.Device == d.Id && x.State == fsmpb.ConnectionState_HOLD
			}
		}
		if !talks {
			p.Talking = 0
		}
		parts = append(parts, p)
	}
	return parts
}

// Applied implements driver.State.
func (s driverState) Applied(event string) (some, all bool) {
	parts, whole := s.view().Heard(s.sw, event)
	return parts > 0, whole
}

// A switch with one server has no others: see serverState.

func (driverState) IsSeparateServer() bool                { return false }
func (driverState) OtherServers() map[string]driver.Store { return nil }
func (driverState) ReachableServers() []string            { return nil }
