package cstaface

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A session is an explicit association of ECMA-354.
type session struct {
	id     string // "" = none
	expiry *model.Timer
	most   int // seconds that a fault limits grants to; 0: no limit
}

const (
	defaultSession = 600 // seconds
	maxSession     = 3600
)

// A sessionService is one of ECMA-354. What it returns refuses it; refusals never use CSTAErrorCode.
type sessionService struct {
	serve           func(q *request) (refusal string)
	invalid, denied string // what a request against the standard is refused with, and one that a fault denies
}

var sessionServices = map[string]sessionService{
	"StartApplicationSession":      {startSession, "invalidApplicationInfo", "serverResourcesBusy"},
	"ResetApplicationSessionTimer": {resetSession, "invalidSessionID", "serverCannotResetSessionTimer"},
	"StopApplicationSession":       {stopSession, "invalidSessionID", "invalidSessionID"},
}

// receiveSession judges and serves a message of ECMA-354.
func (a *association) receiveSession(q *request, body []byte, s sessionService) {
	if err := sessionMessages[q.n.Name].check(q.n, sessionName, 6); err != nil {
		a.violates(q.id, body, err.Error())
		q.log.Result = "violation"
		a.refuseSession(q.id, q.n.Name, s.invalid)
		return
	}
	a.f.exchange(q.n.Name, 1, 0)
	q.log.Answered = true
	if host.Pick(a.f.deny, q.log, q.m.Now, a.f.rng) != nil {
		q.log.Result = "denied"
		a.refuseSession(q.id, q.n.Name, s.denied)
		return
	}
	q.log.Executed, q.log.Result = true, "ok"
	q.w = sessionMessage(q.n.Name + "PosResponse")
	if refusal := s.serve(q); refusal != "" {
		a.refuseSession(q.id, q.n.Name, refusal)
		return
	}
	q.finish()
}

func startSession(q *request) (refusal string) {
	a, version := q.a, ""
	for _, v := range q.n.Get("requestedProtocolVersions").Children {
		if e := editionOf(strings.Split(v.Value(), "/priv")[0]); e != 0 && e <= a.f.opt.Edition {
			version, a.edition, a.assumed = v.Value(), e, false
			break
		}
	}
	if version == "" {
		return "requestedProtocolVersionNotSupported"
	}
	if a.session.id != "" {
		return "maxNumberSessions"
	}
	a.session.id = fmt.Sprintf("%09d", 100000000+a.id)
	q.w.text("sessionID", a.session.id)
	q.w.text("actualProtocolVersion", version)
	q.grant()
	if !a.f.opt.NoStatusAfterSession {
		q.then = func() { a.ask(a.systemStatus(a.f.status)) }
	}
	return ""
}

// grant starts the session timer again with the duration asked for, within limits.
func (q *request) grant() {
	seconds, err := strconv.Atoi(q.n.Value("requestedSessionDuration"))
	if err != nil || seconds <= 0 {
		seconds = defaultSession
	}
	seconds = min(seconds, maxSession)
	if most := q.a.session.most; most > 0 {
		seconds = min(seconds, most)
	}
	q.a.session.expiry.Stop()
	q.a.session.expiry = q.m.After(time.Duration(seconds)*time.Second, func() { q.a.terminate("sessionTimerExpired") })
	q.w.number("actualSessionDuration", seconds)
}

func resetSession(q *request) (refusal string) {
	if !q.ofSession() {
		return "invalidSessionID"
	}
	q.grant()
	return ""
}

func stopSession(q *request) (refusal string) {
	if !q.ofSession() {
		return "invalidSessionID"
	}
	q.then = func() { q.a.end("the client stopped its session", false) }
	return ""
}

func (q *request) ofSession() bool {
	id := q.a.session.id
	return id != "" && q.n.Value("sessionID") == id
}

// terminate ends an explicit association from the switch's side.
func (a *association) terminate(reason string) {
	if a.ended || a.session.id == "" {
		return
	}
	w := sessionMessage("ApplicationSessionTerminated")
	w.text("sessionID", a.session.id)
	w.within("sessionTermReason", func() { w.text("definedTermReason", reason) })
	a.tell(w)
	a.end("the session was terminated: "+reason, false)
}

// sessionMessage begins a message of ECMA-354.
func sessionMessage(root string) *writer { return (&writer{root: root, wide: true}).begin(sessionName) }

func (a *association) refuseSession(id int, service, reason string) {
	w := sessionMessage(service + "NegResponse")
	w.within("errorCode", func() { w.text("definedError", reason) })
	a.send(id, w)
}
