package report

import (
	"iter"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// Backlog is the callers who wait now.
type Backlog struct {
	Waiting       int    `json:"waiting"`
	LongestWaitMS int64  `json:"longest_wait_ms"`
	WaitingSince  string `json:"waiting_since,omitempty"`
}

// add counts a visit of a live call if it waits.
func (b *Backlog) add(c *fsmpb.CallRecord, x *fsmpb.Visit, nowMS int64) {
	if x.Result != fsmpb.Visit_WAITING {
		return
	}
	if waitMS := x.WaitMs + max(nowMS-c.ChangedMs, 0); b.Waiting == 0 || waitMS > b.LongestWaitMS {
		b.LongestWaitMS, b.WaitingSince = waitMS, appevent.Time(x.EnteredMs)
	}
	b.Waiting++
}

// Staff counts a queue's agents by their states in it.
type Staff struct {
	Ready    int `json:"ready"`
	Busy     int `json:"busy"`
	WrapUp   int `json:"wrap_up"`
	NotReady int `json:"not_ready"`
	LoggedOn int `json:"logged_on"` // the switch has reported no state
}

func (s *Staff) add(state fsmpb.AgentState, paused bool) {
	switch {
	case state == fsmpb.AgentState_AGENT_BUSY:
		s.Busy++
	case state == fsmpb.AgentState_AGENT_WORKING_AFTER_CALL:
		s.WrapUp++
	case state == fsmpb.AgentState_AGENT_NOT_READY, paused:
		s.NotReady++
	case state == fsmpb.AgentState_AGENT_READY:
		s.Ready++
	default:
		s.LoggedOn++
	}
}

// addUnmonitored counts the members of a queue that are not counted at a device of their own.
func (s *Staff) addUnmonitored(v *fsm.State, queue *fsmpb.Device) {
	for _, m := range queue.Members {
		d, _ := v.Device(queue.Switch, m.Name) // it may have become a DN since it was reported
		if !v.Wanted(d) && len(d.GetJournalAgents()) == 0 {
			s.add(m.State, false)
		}
	}
}

// LiveCalls returns the live calls that have visited a queue, by switch.
func LiveCalls(v *fsm.State) map[string][]*fsmpb.CallRecord {
	bySwitch := make(map[string][]*fsmpb.CallRecord)
	for c := range v.CallRecords() {
		if len(c.Visits) > 0 {
			bySwitch[c.Switch] = append(bySwitch[c.Switch], c)
		}
	}
	return bySwitch
}

// visitsOf yields the visits of some calls.
func visitsOf(calls []*fsmpb.CallRecord) iter.Seq2[*fsmpb.CallRecord, *fsmpb.Visit] {
	return func(yield func(*fsmpb.CallRecord, *fsmpb.Visit) bool) {
		for _, c := range calls {
			for _, x := range c.Visits {
				if !yield(c, x) {
					return
				}
			}
		}
	}
}

// queueIDs returns appevent.QueueID for one switch. It looks each name up once.
func queueIDs(v *fsm.State, sw string) func(name string) string {
	ids := make(map[string]string)
	return func(name string) string {
		id, known := ids[name]
		if !known {
			id = appevent.QueueID(v, sw, name)
			ids[name] = id
		}
		return id
	}
}

// board has the queues that a report lists, by name.
type board map[string]*Queue

// provisioned returns a board with a switch's queues.
func provisioned(v *fsm.State, sw string) board {
	b := make(board)
	for _, d := range v.Queues() {
		if d.Switch == sw {
			b.queue(d.Id)
		}
	}
	return b
}

// queue returns a queue, and adds it if it is new.
func (b board) queue(name string) *Queue {
	if b[name] == nil {
		b[name] = &Queue{Name: name}
	}
	return b[name]
}

// countAgents counts the agents of the board's queues.
func (b board) countAgents(v *fsm.State, sw string) {
	queueID := queueIDs(v, sw)
	for d := range v.Devices(sw) {
		if q := b[d.Id]; q != nil {
			q.Agents.addUnmonitored(v, d)
		}
		for _, a := range d.JournalAgents {
			for _, m := range a.Queues {
				if q := b[queueID(m.Queue)]; q != nil {
					q.Agents.add(a.State, m.Paused || m.Reach == fsmpb.Membership_UNREACHABLE)
				}
			}
		}
	}
}
