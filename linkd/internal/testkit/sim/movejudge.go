package sim

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	streams "github.com/holdline/holdline/linkd/internal/testkit/oracle"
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

	mu              sync.Mutex
	moves, received map[string][]string    // by station, since the last check
	times           map[string][]time.Time // of moves
	sent, got       int
	notices, known  int // messagesLost, and those at the last check
}

func newMoveJudge(d *domain) *moveJudge {
	return &moveJudge{d: d, times: map[string][]time.Time{}, moves: map[string][]string{}, received: map[string][]string{}}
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
			j.moves[e.Device] = append(j.moves[e.Device], string(e.Kind))
			j.times[e.Device] = append(j.times[e.Device], time.Now())
			if !lost {
				j.sent++
			}
		}
	}
}

func (j *moveJudge) Received(device string, _ int, body []byte) {
	move := moveOf(device, body)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.got++
	if move != "" {
		j.received[device] = append(j.received[device], move)
	}
}

// moveOf returns the move of a device that an event reports, or "".
func moveOf(device string, body []byte) string {
	n, err := xmltree.Parse(body)
	if err != nil {
		return "" // the T-Server has parsed it
	}
	move := strings.ToLower(strings.TrimSuffix(n.Name, "Event"))
	if moveSubjects[move] == "" || n.Value(moveSubjects[move], "deviceIdentifier") != device {
		return ""
	}
	return move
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

func (j *moveJudge) Begin([]string) { j.Check(streams.Promise{}) }

func (j *moveJudge) Check(p streams.Promise) streams.Verdict {
	j.mu.Lock()
	defer j.mu.Unlock()
	v := streams.Verdict{Notices: j.notices - j.known}
	if p.NoNotice && v.Notices > 0 {
		v.Problems = append(v.Problems, "needless messagesLost")
	}
	for _, device := range j.d.devices[:agents] {
		moves, unlisted, received := slices.Clone(j.moves[device]), j.unlisted(device, p), j.received[device]
		if j.d.o.has(Servers) { // their events have no common order
			slices.Sort(moves)
			slices.Sort(unlisted)
			slices.Sort(received)
		}
		if isSubsequence(moves, received) {
			v.Compared += len(moves)
		} else if v.Lost = true; p.NoLoss || v.Notices == 0 {
			v.Problems = append(v.Problems, fmt.Sprintf("%s of %s: lost events, %d messagesLost\n  switch: %v\n  client: %v", device, j.d.name, v.Notices, moves, received))
		} else if !isSubsequence(unlisted, received) {
			v.Problems = append(v.Problems, fmt.Sprintf("%s of %s: events were lost outside the listed gaps\n  switch: %v\n  client: %v", device, j.d.name, unlisted, received))
		}
	}
	if len(v.Problems) == 0 {
		clear(j.times)
		clear(j.moves)
		clear(j.received)
		j.known = j.notices
	}
	return v
}

// unlisted returns a station's moves outside the listed gaps.
func (j *moveJudge) unlisted(device string, p streams.Promise) (moves []string) {
	for i, at := range j.times[device] {
		if p.Listed != nil && !p.Listed(at) {
			moves = append(moves, j.moves[device][i])
		}
	}
	return moves
}

func isSubsequence(part, whole []string) bool {
	for _, item := range whole {
		if len(part) > 0 && part[0] == item {
			part = part[1:]
		}
	}
	return len(part) == 0
}
