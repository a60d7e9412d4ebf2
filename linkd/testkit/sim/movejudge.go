package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// moveJudge is the judge for switches without CSTA, whose events do not map one to one to CSTA's.
// The client must receive the moves that every protocol reports: a station rings, answers, holds
// and retrieves. The T-Server checks the order of all events, and the control node their content.
type moveJudge struct {
	d *domain

	mu sync.Mutex
	// Since the last accepted verdict, by station:
	moves          map[string][]move
	received       map[string][]string
	sent, got      int
	notices, known int // messagesLost, and those at the last accepted verdict
}

// move is one of moveSubjects at the switch.
type move struct {
	name string
	at   time.Time
}

func newMoveJudge(d *domain) *moveJudge {
	return &moveJudge{d: d, moves: map[string][]move{}, received: map[string][]string{}}
}

// moveSubjects has the element that names the subject of each compared event.
var moveSubjects = map[string]string{"delivered": "alertingDevice", "established": "answeringDevice", "held": "holdingDevice", "retrieved": "retrievingDevice"}

func (j *moveJudge) Open()                          {}
func (j *moveJudge) Close()                         {}
func (j *moveJudge) Restarted()                     {}
func (j *moveJudge) Cause(host.Fault) (bool, error) { return false, nil }

// moveListener is the judge as a face of one server.
type moveListener struct {
	*moveJudge
	server *switchsim.Switch
}

// Hear notes the moves. Those of a lost server do not count as sent, because no failover can deliver them.
func (j moveListener) Hear(events []*model.Event) {
	lost := j.d.isLost(j.server)
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, e := range events {
		if moveSubjects[string(e.Kind)] != "" && slices.Contains(j.d.devices[:agents], e.Device) {
			j.moves[e.Device] = append(j.moves[e.Device], move{string(e.Kind), time.Now()})
			if !lost {
				j.sent++
			}
		}
	}
}

func (j *moveJudge) Received(device string, _ int, body []byte) {
	name := moveOf(device, body)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.got++
	if name != "" {
		j.received[device] = append(j.received[device], name)
	}
}

// moveOf returns the move of a device that an event reports, or "".
func moveOf(device string, body []byte) string {
	n, err := xmltree.Parse(body)
	if err != nil {
		return "" // the T-Server has parsed it
	}
	name := strings.ToLower(strings.TrimSuffix(n.Name, "Event"))
	if moveSubjects[name] == "" || n.Value(moveSubjects[name], "deviceIdentifier") != device {
		return ""
	}
	return name
}

func (j *moveJudge) MessagesLost(int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.got, j.notices = j.got+1, j.notices+1
}

func (j *moveJudge) Counts() (sent, received int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.sent, j.got
}

func (j *moveJudge) Begin([]string) { j.accept() }

func (j *moveJudge) accept() {
	j.mu.Lock()
	defer j.mu.Unlock()
	clear(j.moves)
	clear(j.received)
	j.known = j.notices
}

func (j *moveJudge) Review(terms *promise.Terms, gaps streams.Gaps) streams.Verdict {
	j.mu.Lock()
	defer j.mu.Unlock()
	v := streams.Verdict{Notices: j.notices - j.known, Accept: j.accept}
	if v.Notices > 0 && !terms.AllowsReport() {
		v.Problems = append(v.Problems, "messagesLost under the promise")
	}
	for _, device := range j.d.devices[:agents] {
		problem := ""
		mayBeLost := func(m move) bool {
			return terms.Excuses(promise.Deviation{Check: promise.NoLoss, Subject: device, At: m.at})
		}
		isListed := func(m move) bool { return gaps.List(device, m.at, terms) }
		switch {
		case j.hasAll(device, nil):
			v.Compared += len(j.moves[device])
			if len(j.received[device]) > len(j.moves[device]) && !terms.Waives(promise.NoSurplus) {
				problem = "events were duplicated or invented"
			}
		case v.Notices == 0:
			problem = "events were lost without messagesLost"
		case !j.hasAll(device, mayBeLost):
			problem = "events were lost under the promise"
		case !j.hasAll(device, isListed):
			problem = "events were lost outside the listed gaps"
		default:
			v.Lost = true
		}
		if problem != "" {
			v.Problems = append(v.Problems, fmt.Sprintf("%s of %s: %s\n  switch: %s\n  client: %v", device, j.d.name, problem, j.describe(device), j.received[device]))
		}
	}
	return v
}

// hasAll reports whether the client has received a station's moves in their order, except those that are exempt.
func (j *moveJudge) hasAll(device string, isExempt func(move) bool) bool {
	var required []string
	for _, m := range j.moves[device] {
		if isExempt == nil || !isExempt(m) {
			required = append(required, m.name)
		}
	}
	received := slices.Clone(j.received[device])
	if j.d.o.has(Servers) { // their events have no common order
		slices.Sort(required)
		slices.Sort(received)
	}
	return isSubsequence(required, received)
}

func (j *moveJudge) describe(device string) string {
	var all []string
	for _, m := range j.moves[device] {
		all = append(all, fmt.Sprintf("%s at %.3f", m.name, m.at.Sub(j.d.w.began).Seconds()))
	}
	return strings.Join(all, ", ")
}

func isSubsequence(part, whole []string) bool {
	for _, item := range whole {
		if len(part) > 0 && part[0] == item {
			part = part[1:]
		}
	}
	return len(part) == 0
}
