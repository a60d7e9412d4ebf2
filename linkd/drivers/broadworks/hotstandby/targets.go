package hotstandby

import (
	"maps"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
)

// The active link notes each device's user and packages in the state, and the hot standbys subscribe to those.

// publishTargets keeps the notes current until the connection ends. Without hot standbys there are none.
func (p *path) publishTargets() {
	noted := ownset.Targets(p.o.State.StoredValues())
	for device := range noted {
		if !p.o.State.Wanted(device) {
			p.o.Subs.Changed.Add(device)
		}
	}
	for p.conn.Err() == nil {
		if p.role.hasStandbys() {
			p.noteChangedTargets(noted)
			continue
		}
		for device := range maps.Clone(noted) {
			p.noteTarget(noted, device, ownset.Target{})
			p.o.Subs.Changed.Add(device) // in case that the setting returns
		}
		p.conn.Sleep(settingPoll)
	}
}

// noteChangedTargets also waits for the next change.
func (p *path) noteChangedTargets(noted map[string]ownset.Target) {
	for device := range p.o.Subs.Changed.Take() {
		var t ownset.Target
		if p.o.Subs.HasMonitor(device) {
			t = p.role.target(device)
		}
		p.noteTarget(noted, device, t)
	}
	select {
	case <-p.o.Subs.Changed.Added():
	case <-time.After(settingPoll):
	case <-p.conn.Done():
	}
}

func (p *path) noteTarget(noted map[string]ownset.Target, device string, t ownset.Target) {
	if t.Equal(noted[device]) {
		return
	}
	noted[device] = t
	if t.User == "" {
		delete(noted, device)
	}
	p.conn.WithEventLock(func() { p.conn.Emit(t.Fact(device)) })
}
