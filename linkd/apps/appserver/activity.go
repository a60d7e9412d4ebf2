package appserver

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// listedAs names a request's client in the list of clients. A genuine token names its owner even if the
// request is rejected, and a short-lived one names the owner of its parent.
func (s *Server) listedAs(q *request) activity.Client {
	c := q.client
	if q.token != nil && (c.Setup == nil || q.grant != nil) {
		c = auth.OwnerOfToken(q.v, s.known, q.token.Name)
	}
	listed := activity.Client{Kind: activity.Application, Name: c.Name, Configured: c.Setup != nil}
	if !listed.Configured {
		listed.Name = q.peer.Address.String()
	}
	if strings.HasPrefix(q.Pattern, archivePath) {
		listed.Kind = activity.Archive
	}
	return listed
}

// noteOutcome records the response to an authorised request. It omits a problem's detail, which may quote
// a number. A failure of the node or the switch, or a call that has ended, is no rejection of the client.
func (s *Server) noteOutcome(q *request, p *problem) {
	if p == nil || p.Status >= http.StatusInternalServerError || p.Status == http.StatusNotFound {
		s.d.Activity.Served(s.listedAs(q), q.RemoteAddr, s.o.Name)
		return
	}
	s.d.Activity.Rejected(s.listedAs(q), q.RemoteAddr, fmt.Sprintf("%s %s: %d %s", q.Method, q.Pattern, p.Status, p.Code))
}

// rejectToken records the use of a token that is no longer valid, and returns the problem.
func (s *Server) rejectToken(q *request, t *fsm.Token) *problem {
	q.token = t
	s.d.Activity.TokenRejected(t, q.RemoteAddr)
	switch {
	case t.Revoked:
		return unauthorised("token %s is revoked: create a new one", t.Name)
	case s.d.Secrets.Rotated(t):
		return unauthorised("token %s was invalidated by a secret rotation: create a new one", t.Name)
	}
	return unauthorised("token %s expired at %s: renew it with linkctl token renew", t.Name, appevent.Time(t.EndsMs))
}

// lagOf counts the journal entries that wait for the parts of one event stream. While a part reads the
// journal itself, that includes the entries that its filter will skip.
func (s *Server) lagOf(parts []*stream) (events uint64) {
	for _, t := range parts {
		if waiting, ok := t.hub.waiting(t.following.Load()); ok {
			events += uint64(waiting)
			continue
		}
		j, _ := s.d.Replica.View().Journal(t.hub.sw)
		last := j.GetEvents().GetLast()
		events += last - min(t.read.Load(), last)
	}
	return events
}
