package provision

import (
	"cmp"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setting"
)

// Of gives what operators have set up, as a file would say it.
func Of(v *fsm.State) *config.Shared {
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
		s.Clients = append(s.Clients, clients.KnownAs(c))
	}
	for sw := range v.Switches() {
		one := switchOf(v, sw)
		all := make(map[string]config.DN)
		for d := range v.Devices(sw.Name) {
			if d.Provisioned {
				all[d.Id] = dnOf(fsm.SetupOf(d))
			}
		}
		one.SetNumbers(all)
		s.Switches = append(s.Switches, one)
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
