package ivr

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/signon"
)

// An agent's channel is a request that stays open, and its answer a line at each change and at
// least every beat, so that both ends notice when the other one is gone. What the agent does it
// says in the request, and later with PUT, at whichever node.

const (
	beat = 5 * time.Second
	// life is how long a DN stays in service without its node's word: if that dies, the agent has
	// so long to open a channel at another one.
	life = 3 * beat
	// patience is how long the far end may leave a line without TCP's acknowledgement.
	patience = 2 * beat
	// look is how often a channel looks what became of its DN: the state itself changes thousands of times a second.
	look = 200 * time.Millisecond
	// commit is how long the log may take.
	commit = 5 * time.Second
	// longest is a text that an agent may send, in bytes.
	longest = 64
)

// words are what agents say that they are.
var words = map[string]fsmpb.AgentState{
	"ready": fsmpb.AgentState_AGENT_READY, "notready": fsmpb.AgentState_AGENT_NOT_READY, "loggedoff": fsmpb.AgentState_AGENT_NULL,
}

func wordOf(state fsmpb.AgentState) string {
	for word, s := range words {
		if s == state {
			return word
		}
	}
	return ""
}

// signsOn says why a DN isn't the client's to sign on for; nil: it is.
func (s *Server) signsOn(a *asked) *Refused {
	switch {
	case a.dn.ServiceFrom != fsmpb.ServiceFrom_FROM_CLIENT:
		return no(http.StatusConflict, `DN %s does not accept agent sign-on: set service_from = "client" for it, and run linkctl apply`, a.dn.Id)
	case len(a.dn.OwnerClients) > 0 && !fsm.SignsOn(a.dn, a.who.Identity):
		return s.forbid(a.r, "%s is not among the owner_clients of DN %s", a.who.Name, a.dn.Id)
	}
	return nil
}

// read is what a request says of an agent.
func (s *Server) read(a *asked) (*fsmpb.AgentReport, *Refused) {
	if refused := s.signsOn(a); refused != nil {
		return nil, refused
	}
	text, err := io.ReadAll(io.LimitReader(a.r.Body, longest))
	state, ok := words[strings.ToLower(strings.TrimSpace(string(text)))]
	id := a.r.URL.Query().Get("agent")
	if err != nil || !ok || len(id) > longest {
		return nil, no(http.StatusBadRequest, "send the state of the agent at %s as the body: ready, notready or loggedoff, as in curl -d ready; an agent ID has at most %d bytes", a.dn.Id, longest)
	}
	return &fsmpb.AgentReport{Switch: s.o.Switch, Device: a.dn.Id, AgentId: id, State: state}, nil
}

// report puts into the log what an agent is.
func (s *Server) report(ctx context.Context, says *fsmpb.AgentReport) *Refused {
	ctx, cancel := context.WithTimeout(ctx, commit)
	defer cancel()
	_, err := s.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_AgentReport{AgentReport: says}})
	var refusal *fsm.Refusal
	switch {
	case errors.As(err, &refusal):
		return no(http.StatusConflict, "%s", refusal.Text)
	case err != nil:
		return no(http.StatusServiceUnavailable, "the state of the agent at %s may not have been committed, so send it again: %v", says.Device, err)
	}
	return nil
}

// agent takes in what an agent is from now on.
func (s *Server) agent(w http.ResponseWriter, a *asked) {
	says, refused := s.read(a)
	if refused == nil {
		refused = s.report(a.r.Context(), says)
	}
	if refused != nil {
		refused.answer(w)
		return
	}
	say(w, http.StatusOK, struct {
		OK    bool   `json:"ok"`
		Agent string `json:"agent"`
	}{true, wordOf(says.State)})
}

// channels is how the names of their sign-ons begin.
const channels = "channel "

// channel keeps a DN in service for as long as the request is open. It takes the place of the one
// before: that may have been lost with its node, and nobody there can say so.
func (s *Server) channel(w http.ResponseWriter, a *asked) {
	says, refused := s.read(a)
	if refused != nil {
		refused.answer(w)
		return
	}
	interval, refused := heartbeatOf(a)
	if refused != nil {
		refused.answer(w)
		return
	}
	s.channels.Inc()
	defer s.channels.Dec()
	who := signon.Who{Switch: s.o.Switch, DN: a.dn.Id, By: channelName(interval), From: fsmpb.ServiceFrom_FROM_CLIENT}
	s.d.Desk.On(who, lifeOf(who.By))
	for o := range a.v.SignOns(a.dn) {
		if strings.HasPrefix(o.By, channels) {
			s.d.Desk.Off(signon.Who{Switch: who.Switch, DN: who.DN, By: o.By, From: who.From})
		}
	}
	if s.hold(w, a.r, who, says) {
		s.d.Desk.Off(who)
	}
}

func hasSignOn(v *fsm.State, d *fsm.Device, by string) bool {
	for o := range v.SignOns(d) {
		if o.By == by {
			return true
		}
	}
	return false
}

// errStopping ends the channels of a node that stops.
var errStopping = errors.New("the node is shutting down: open the channel on another node")

// hold says again and again that an agent is signed on, and tells it what became of that. It
// returns whether the agent is gone: one whose node stops or is cut off has its life to find
// another.
func (s *Server) hold(w http.ResponseWriter, r *http.Request, who signon.Who, says *fsmpb.AgentReport) (gone bool) {
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{}) // the agent says no more here
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	write := func(line any) bool {
		_ = control.SetWriteDeadline(time.Now().Add(patience))
		return json.NewEncoder(w).Encode(line) == nil && control.Flush() == nil
	}
	looks := time.NewTicker(look)
	defer looks.Stop()
	signedOn := false
	var told Available
	for last := time.Now(); ; {
		select {
		case <-looks.C:
		case <-r.Context().Done():
			if context.Cause(r.Context()) == errStopping {
				write(no(0, "%v", errStopping))
				return false
			}
			return true
		}
		v, due := s.d.Replica.View(), time.Since(last) >= beat
		d, ok := v.Device(who.Switch, who.DN)
		was := signedOn
		signedOn = hasSignOn(v, d, who.By)
		switch {
		case (was && !signedOn || !ok) && intervalOf(who.By) > 0:
			write(no(0, "this channel has ended: another one was opened for %s, or no heartbeat came for %s", who.DN, lifeOf(who.By)))
			return true
		case was && !signedOn || !ok:
			write(no(0, "this channel has ended: another one was opened for %s, or it could not be refreshed for %s", who.DN, life))
			return true
		case due: // its rights count as they are now
			a, refused := s.admit(r, auth.MayControl)
			if refused == nil {
				refused = s.signsOn(a)
			}
			if refused != nil {
				write(refused)
				return refused.status != http.StatusServiceUnavailable
			}
			if intervalOf(who.By) == 0 {
				s.d.Desk.On(who, life)
			}
		case signedOn && says != nil:
			if s.report(r.Context(), says) == nil {
				says = nil
			}
			continue
		}
		if x := s.judge(v, d); due || x != told && signedOn {
			if !write(x) {
				return true
			}
			told, last = x, time.Now()
		}
	}
}
