package provision

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// Of gives what operators have set up, as a file would say it.
func Of(v *fsm.State) *config.Shared { return withDNs(v, v.Devices) }

// withQueues is Of without the DNs other than queues.
func withQueues(v *fsm.State) *config.Shared {
	bySwitch := make(map[string][]*fsm.Device)
	for _, d := range v.Queues() {
		bySwitch[d.Switch] = append(bySwitch[d.Switch], d)
	}
	return withDNs(v, func(sw string) iter.Seq[*fsm.Device] { return slices.Values(bySwitch[sw]) })
}

// withDNs is Of with some of each switch's devices.
func withDNs(v *fsm.State, devices func(sw string) iter.Seq[*fsm.Device]) *config.Shared {
	s := WithoutDNs(v)
	var all []config.DN
	for i := range s.Switches {
		all = all[:0]
		for d := range devices(s.Switches[i].Name) {
			if d.Provisioned {
				all = append(all, dnOf(fsm.SetupOf(d)))
			}
		}
		s.Switches[i].SetNumbers(all)
	}
	return s
}

// WithoutDNs is Of without any DN.
func WithoutDNs(v *fsm.State) *config.Shared {
	now := v.Settings()
	s := &config.Shared{Limits: new(setting.Of[config.Limits](nil)), Timers: new(setting.Of[config.Timers](nil))}
	for _, l := range limits(now, s.Limits, s.Timers) {
		var n int64
		switch v := l.state.(type) {
		case *uint32:
			n = int64(*v)
		case *uint64:
			n = int64(*v)
		case *int64:
			n = *v
		}
		switch to := l.file.(type) {
		case *int:
			*to = int(n)
		case *int64:
			*to = n
		case *time.Duration:
			*to = time.Duration(n) * time.Millisecond
		}
	}
	clearGrowingLimits(now, s.Limits)
	s.Limits.CallRecords = cmp.Or(s.Limits.CallRecords, fsm.DefaultCallRecords)
	for c := range v.Clients() {
		s.Clients = append(s.Clients, auth.KnownAs(c))
	}
	for sw := range v.Switches() {
		s.Switches = append(s.Switches, switchOf(v, sw))
	}
	return s
}

// switchOf converts a stored switch to its block in a file, without DNs.
func switchOf(v *fsm.State, sw *fsm.Switch) config.Switch {
	now := v.Settings()
	one := config.NewSwitch()
	_ = setting.Read(sw.Settings, &one) // what an older release had is left out
	one.Name, one.Protocol, one.Site, one.Island, one.PeripheralID = sw.Name, config.Protocol(sw.Protocol), sw.Site, sw.Island, sw.PeripheralId
	if one.MonitorRelease = time.Duration(now.MonitorReleaseMs) * time.Millisecond; now.MonitorReleaseMs == 1 {
		one.MonitorRelease = 0
	}
	for l := range v.Links() {
		if l.Switch == sw.Name {
			own := setting.Of[config.Link](l.Settings)
			own.Name, own.Address, own.Priority, own.Disabled = l.Name, l.Address, int(l.Priority), l.Disabled
			one.Links = append(one.Links, own)
		}
	}
	return one
}
