package alarms

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	lookEvery = 5 * time.Second
	lasting   = 2 // looks in a row with a finding until it is an alarm
	// lastingForClients replaces lasting for a client, which needs some seconds to reconnect when its node restarts.
	lastingForClients = 4
	// What is over at once is told at the latest so long after it began, though more of it comes.
	summed = 5 * time.Minute
	calm   = 6 // looks in a row without it until that is over: what comes and goes is one alarm
)

// subject is what tells alarms apart.
type subject struct{ name, object string }

// watch is what a leader has seen since it leads.
type watch struct {
	found    map[subject]int // looks in a row with a finding that is no alarm yet
	rests    map[uint64]rest // by the ID of a raised alarm
	progress progress
}

// rest is for how long nothing was found.
type rest struct {
	looks int
	count uint64 // of what is over at once, when it was last seen to grow
}

// look returns the alarms to raise and to clear.
func (w *watch) look(s *apipb.StatusResponse, v *fsm.State) *fsmpb.ChangeAlarms {
	w.progress.observe(s)
	var faults []*apipb.Finding // the worst of each subject
	present := make(map[subject]*apipb.Finding)
	for _, f := range slices.Concat(s.Findings, s.Verdict.GetPending()) {
		about := subject{f.Name, f.Object}
		if f.Health != finding.OK && present[about] == nil {
			present[about] = f
			faults = append(faults, f)
		}
	}
	cleared, active := w.review(s, v, present)
	raised := w.raise(faults, s.Verdict.GetPending(), active)
	raised = append(raised, shortOutages(v, raised, active)...)
	return &fsmpb.ChangeAlarms{Clear: cleared, Raise: raised}
}

// review returns the IDs of the alarms that have ended, and the health of those that stay active.
func (w *watch) review(s *apipb.StatusResponse, v *fsm.State, present map[subject]*apipb.Finding) (cleared []uint64, active map[subject]string) {
	unreachable := make(map[string]bool) // such a node's faults are assumed to last
	for _, m := range s.Members {
		unreachable[m.Id] = m.Error != ""
	}
	active = make(map[subject]string)
	rests := make(map[uint64]rest)
	for a := range v.Alarms() {
		if a.ClearedMs != 0 {
			continue
		}
		about := subject{a.Name, a.Object}
		r := w.rests[a.Id]
		r.looks++
		if present[about] != nil || unreachable[a.Node] || a.Count != r.count {
			r = rest{count: a.Count}
		}
		rests[a.Id] = r
		overdue := a.Count > 0 && v.TimeMS()-a.RaisedMs >= summed.Milliseconds()
		if r.looks >= calm || overdue || isNextIncident(present[about], a) {
			cleared = append(cleared, a.Id)
		} else {
			active[about] = a.Health
		}
	}
	w.rests = rests
	return cleared, active
}

// isNextIncident reports whether a finding, which may be nil, replaces the alarm of its subject.
func isNextIncident(f *apipb.Finding, a *fsm.Alarm) bool {
	return f != nil && finding.KindOf(f).Incident && f.Text != a.Text
}

// raise returns the alarms for the faults that have lasted, and are worse than their active alarms.
func (w *watch) raise(faults, pending []*apipb.Finding, active map[subject]string) (alarms []*fsm.Alarm) {
	found := make(map[subject]int)
	for _, f := range faults {
		about := subject{f.Name, f.Object}
		if finding.Severity(f.Health) <= finding.Severity(active[about]) {
			continue
		}
		found[about] = w.found[about] + 1
		if w.isDue(f, found[about], slices.Contains(pending, f)) {
			alarms = append(alarms, alarmOf(f))
		}
	}
	w.found = found
	return alarms
}

// isDue reports whether a finding becomes an alarm after so many looks in a row.
func (w *watch) isDue(f *apipb.Finding, looks int, isPending bool) bool {
	switch kind := finding.KindOf(f); {
	case kind.Incident:
		return true
	case isPending && kind.Scope == finding.Promises && !w.progress.hasStalled():
		return false
	case isPending:
		return looks > int(kind.Grace/lookEvery)
	case f.Client && f.Health != finding.Unhealthy:
		return looks >= lastingForClients
	}
	return looks >= lasting
}

func alarmOf(f *apipb.Finding) *fsm.Alarm {
	return &fsm.Alarm{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo, Node: f.Node}
}
