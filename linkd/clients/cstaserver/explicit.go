package cstaserver

import (
	"cmp"
	"encoding/xml"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/csta"
)

// The duration of an ECMA-354 session, and what a client may ask for.
const (
	sessionDuration    = 600 * time.Second
	minSessionDuration = 10 * time.Second
	maxSessionDuration = 24 * time.Hour
)

// application is the client's application session (ECMA-354).
type application struct {
	c        *conn
	version  string // the private protocol version that was agreed, if any
	starting bool   // a StartApplicationSession waits for its answer
}

// serve handles the application session services. It reports whether the message was one.
func (a *application) serve(invoke uint16, m csta.Message) bool {
	c := a.c
	switch m := m.(type) {
	case *csta.StartApplicationSession:
		a.start(invoke, m)
	case *csta.ResetApplicationSessionTimer:
		if !a.is(m.SessionID) {
			c.send(invoke, &csta.ResetApplicationSessionTimerNegResponse{ErrorCode: sessionError(csta.SessionInvalidSessionID)})
			break
		}
		if m.RequestedSessionDuration != nil {
			c.Session.Life = duration(m.RequestedSessionDuration)
		}
		c.Session.Expires = time.Now().Add(c.Session.Life)
		if !c.Session.Attached() { // else it gives signs of life itself
			c.Session.Open(func(error) {})
		}
		c.send(invoke, &csta.ResetApplicationSessionTimerPosResponse{ActualSessionDuration: seconds(c.Session.Life)})
	case *csta.StopApplicationSession:
		if !a.is(m.SessionID) {
			c.send(invoke, &csta.StopApplicationSessionNegResponse{ErrorCode: sessionError(csta.SessionInvalidSessionID)})
			break
		}
		c.Session.Stop(func() { c.sendAlone(invoke, &csta.StopApplicationSessionPosResponse{}) })
	default:
		return false
	}
	return true
}

// is tells whether an ID is that of the client's session.
func (a *application) is(id string) bool {
	s := &a.c.Session
	return s.Explicit && s.ID != 0 && id == decimal(s.ID)
}

func sessionError(e csta.DefinedSessionError) *csta.SessionError {
	return &csta.SessionError{DefinedError: e}
}

func seconds(d time.Duration) *int { return new(int(d / time.Second)) }

func duration(requested *int) time.Duration {
	if requested == nil || *requested <= 0 {
		return sessionDuration
	}
	n := min(*requested, int(maxSessionDuration/time.Second))
	return max(time.Duration(n)*time.Second, minSessionDuration)
}

// start opens a session and answers with its ID. If the client asked for a
// session that it had, the session is attached at once and what it missed
// follows.
func (a *application) start(invoke uint16, m *csta.StartApplicationSession) {
	c, s := a.c, &a.c.Session
	refuse := func(e csta.DefinedSessionError) {
		c.noteTrialError(invoke, string(e))
		c.sendAlone(invoke, &csta.StartApplicationSessionNegResponse{ErrorCode: sessionError(e)})
	}
	if s.Explicit || a.starting || s.Attached() {
		refuse(csta.SessionMaxNumberSessions)
		return
	}
	edition, ok := agree(m.RequestedProtocolVersions.ProtocolVersion, c.edition)
	if !ok {
		refuse(csta.SessionProtocolVersionNotSupported)
		return
	}
	info := m.ApplicationInfo
	if info != nil {
		c.Introduce(info.ApplicationID, "")
	}
	if err := c.Admit(); err != nil {
		if errorCode(err).Category == csta.ErrorSystemResource {
			refuse(csta.SessionServerResourcesBusy)
		} else {
			refuse(csta.SessionInvalidApplicationInfo)
		}
		return
	}
	c.speak(edition)
	if c.Relayed() {
		a.version = a.privateVersion(m.RequestedProtocolVersions.ProtocolVersion, edition)
	}
	c.fixed, a.starting, s.Explicit = true, true, true
	s.Life = duration(m.RequestedSessionDuration)
	if info != nil {
		s.Resume = s.Resumable(sessionIDIn(info.ApplicationSpecificInfo))
	}
	s.Open(func(err error) {
		a.starting = false
		if err != nil {
			s.Explicit, s.Life = false, 0
			refuse(csta.SessionServerResourcesBusy)
			return
		}
		c.Hold(func() { a.started(invoke) })
	})
}

// privateVersion picks the private protocol version for the response, which must name one that the client
// has offered. It is "" if the edition's namespace will do.
func (a *application) privateVersion(offers []string, agreed csta.Edition) string {
	ours, first := a.c.switchOption("csta_protocol_version"), ""
	for _, o := range offers {
		o = strings.TrimSpace(o)
		if edition, _ := csta.NearestEdition(o); ours != "" && o == ours {
			return o
		} else if edition == agreed && (first == "" || o == agreed.Namespace()) {
			first = o
		}
	}
	if ours == "" || first == "" || first == agreed.Namespace() {
		return ""
	}
	a.c.Log.Warn("client expects another private version than the links use: set protocol_version", "client_version", first, "protocol_version", ours)
	return first
}

// started answers StartApplicationSession; the status follows.
func (a *application) started(invoke uint16) {
	c, s := a.c, &a.c.Session
	s.Expires = time.Now().Add(s.Life)
	c.sendAlone(invoke, &csta.StartApplicationSessionPosResponse{
		SessionID: decimal(s.ID), ActualProtocolVersion: cmp.Or(a.version, c.edition.Namespace()), ActualSessionDuration: seconds(s.Life),
	})
	c.introduce()
	c.Flush()
	if s.Resume != 0 && s.Resume == s.ID {
		s.AttachWhenServing()
	}
}

// agree picks an edition from those that a client offers: the first that we
// have, else the nearest to the first that is CSTA's. Without an offer it is ours.
func agree(offers []string, ours csta.Edition) (csta.Edition, bool) {
	if len(offers) == 0 {
		return ours, true
	}
	for _, read := range []func(string) (csta.Edition, bool){csta.ParseEdition, csta.NearestEdition} {
		for _, o := range offers {
			if e, ok := read(strings.TrimSpace(o)); ok {
				return e, true
			}
		}
	}
	return 0, false
}

// sessionIDIn finds the session ID in a client's own part of the request, where
// Avaya's clients put it; 0 if there is none.
func sessionIDIn(info csta.RawXML) uint64 {
	d := xml.NewDecoder(strings.NewReader("<x>" + string(info) + "</x>"))
	d.Strict = false
	for {
		t, err := d.RawToken()
		if errors.Is(err, io.EOF) || err != nil {
			return 0
		}
		if e, ok := t.(xml.StartElement); ok && e.Name.Local == "sessionID" {
			text, _ := d.RawToken()
			digits, _ := text.(xml.CharData)
			id, _ := strconv.ParseUint(strings.TrimSpace(string(digits)), 10, 64)
			return id
		}
	}
}

// termReason is what ApplicationSessionTerminated says; nil if the session goes
// on and the client is to come back.
func termReason(why error) *csta.SessionTermReason {
	switch {
	case errors.Is(why, clients.ErrTimer):
		return &csta.SessionTermReason{DefinedTermReason: csta.TermTimerExpired}
	case errors.Is(why, clients.ErrSlow):
		return &csta.SessionTermReason{DefinedTermReason: csta.TermResourceLimitation}
	case errors.Is(why, clients.ErrSessionEnd), errors.Is(why, clients.ErrStranger), errors.Is(why, clients.ErrChanged), errors.Is(why, clients.ErrSetupEnded):
		return &csta.SessionTermReason{ServerTermReason: why.Error()}
	}
	return nil
}
