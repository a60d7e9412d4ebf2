package alarms

import (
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
	found map[subject]int // looks in a row with a finding that is no alarm yet
	rests map[uint64]rest // by the ID of a raised alarm
}

// rest is for how long nothing was found.
type rest struct {
	looks int
	count uint64 // of what is over at once, when it was last seen to grow
}

// look says what is to be raised and cleared.
func (w *watch) look(s *apipb.StatusResponse, v *fsm.State) *fsmpb.ChangeAlarms {
	c := new(fsmpb.ChangeAlarms)
	now := make(map[subject]bool)
	for _, f := range s.Findings {
		if f.Health != finding.OK {
			now[subject{f.Name, f.Object}] = true
		}
	}
	silent := make(map[string]bool) // what is wrong on a node that can't be asked is still wrong
	for _, m := range s.Members {
		silent[m.Id] = m.Error != ""
	}
	raised, rests := make(map[subject]string), make(map[uint64]rest) // the health of each
	for a := range v.Alarms() {
		if a.ClearedMs != 0 {
			continue
		}
		about := subject{a.Name, a.Object}
		raised[about] = a.Health
		r := w.rests[a.Id]
		if r.looks++; now[about] || silent[a.Node] || a.Count != r.count {
			r = rest{count: a.Count}
		}
		long := a.Count > 0 && v.TimeMS()-a.RaisedMs >= summed.Milliseconds()
		if rests[a.Id] = r; r.looks >= calm || long {
			c.Clear = append(c.Clear, a.Id)
		}
	}
	found := make(map[subject]int)
	for _, f := range s.Findings {
		about := subject{f.Name, f.Object}
		worse := raised[about] == "" || f.Health == finding.Unhealthy && raised[about] != f.Health
		if !now[about] || !worse || found[about] > 0 {
			continue
		}
		found[about] = w.found[about] + 1
		if found[about] >= looksUntilAlarm(f) {
			c.Raise = append(c.Raise, alarmOf(f))
		}
	}
	w.found, w.rests = found, rests
	return c
}

func alarmOf(f *apipb.Finding) *fsm.Alarm {
	return &fsm.Alarm{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo, Node: f.Node}
}

func looksUntilAlarm(f *apipb.Finding) int {
	if f.Client && f.Health != finding.Unhealthy {
		return lastingForClients
	}
	return lasting
}
