package diagnose

import (
	"fmt"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// MonitorResponses keeps what the state does not: the error with which a switch refused a monitor,
// and whether it has accepted any.
type MonitorResponses struct {
	mu     sync.Mutex
	byLink map[string]linkResponses
}

// linkResponses are those of a link's latest epoch.
type linkResponses struct {
	epoch          uint64
	accepted       bool
	device, reason string // of the last refusal
}

// Observe records a committed fact.
func (m *MonitorResponses) Observe(f *fsmpb.Fact) {
	response := f.GetMonitor()
	if response == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byLink == nil {
		m.byLink = make(map[string]linkResponses)
	}
	r := m.byLink[f.Link]
	if r.epoch != f.Epoch {
		r = linkResponses{epoch: f.Epoch}
	}
	if response.Up {
		r.accepted = true
	} else if response.Category != "" && !response.Ended {
		r.device, r.reason = response.Device, response.Category+"/"+response.Value
	}
	m.byLink[f.Link] = r
}

func (m *MonitorResponses) of(sw *fsm.Switch) linkResponses {
	m.mu.Lock()
	defer m.mu.Unlock()
	if r := m.byLink[sw.Link]; r.epoch == sw.Epoch {
		return r
	}
	return linkResponses{}
}

// finding reports a switch's refused monitors; nil if there are none. Some refusals are no fault,
// because a dn_range may have numbers without a phone.
func (m *MonitorResponses) finding(v *fsm.State, sw *fsm.Switch) *apipb.Finding {
	r, wanted := m.of(sw), 0
	for d := range v.Refused(sw.Name) {
		if wanted++; r.device == "" {
			r.device = d.Id
		}
	}
	cause := "DN " + r.device
	if r.reason != "" {
		cause += ": " + r.reason
	}
	const todo = "compare the DNs with the switch's, and check the link's rights and monitor licences; linkctl dn list shows each DN"
	say := func(health, which string) *apipb.Finding {
		return finding.MonitorsRefused.New(health, sw.Name, todo, "(leader) reports that switch %s refuses %s (%s)", sw.Name, which, cause)
	}
	monitored := v.Census(sw.Name).Monitored
	last, _ := v.Device(sw.Name, r.device)
	switch {
	case monitorsPending(v, sw):
	case wanted > 0 && monitored == 0:
		return say(finding.Unhealthy, "every monitor")
	case wanted > 0:
		return say(finding.OK, fmt.Sprintf("%d of %d monitors", wanted, wanted+monitored))
	case monitored == 0 && !r.accepted && last.GetProvisioned() && last.Refused:
		// A client's monitor ends with its refusal, so no DN is wanted any more.
		return say(finding.Degraded, "every monitor that clients have requested")
	}
	return nil
}

// monitorsPending reports whether a response is still due for a monitor.
func monitorsPending(v *fsm.State, sw *fsm.Switch) bool {
	for d := range v.Unwatched(sw.Name) {
		if v.Wanted(d) && d.Silent == 0 {
			return true
		}
	}
	return false
}

// monitorFindings come from the leader, which has seen every response of its epochs.
func (d *Checks) monitorFindings() (out []*apipb.Finding) {
	if !d.Node.Role().Leading() {
		return nil
	}
	v := d.Node.Replica().View()
	for sw := range v.Switches() {
		if f := d.Monitors.finding(v, sw); f != nil && sw.LinkUp {
			out = append(out, f)
		}
	}
	return out
}
