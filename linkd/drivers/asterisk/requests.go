package asterisk

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/ami"
)

// Execute implements driver.Conn.
func (c *Conn) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	c.Tasks.Execute(intent, prepare, done, func(t *softswitch.Task) func() {
		r := &request{Conn: c, Task: t, listed: make(map[string][]extension)}
		if steps, call := r.script(); steps != nil {
			return t.Script(call, func() error { return r.run(steps) })
		}
		return r.execute
	})
}

// request is a client's request that is being carried out.
type request struct {
	*Conn
	*softswitch.Task
	open int // actions without an answer

	// verify returns a refusal if the channel that a script has found no longer has the request's connection.
	// It runs with the event lock held before each write. It is nil until the script has found a channel.
	verify func() error
	listed map[string][]extension // the results of matching, by context
}

// execute writes the actions of a request that is no script. It does not wait between them.
func (r *request) execute() {
	c := r.Conn
	var actions []ami.Action
	c.WithEventLock(func() {
		var refusal *fsmpb.Outcome
		if actions, refusal = r.actions(); refusal != nil {
			r.Result = refusal
			r.Settle()
		}
		r.open = len(actions)
	})
	if len(actions) == 0 {
		return
	}
	limit := c.After(c.o.RequestTimeout, func() { c.WithEventLock(func() { r.Finish(driver.ErrTimeout) }) })
	for _, a := range actions {
		if err := c.ask(a, func(_ ami.Answer, err error) {
			r.answered(err, limit)
		}); err != nil {
			c.WithEventLock(func() { r.answered(err, limit) })
			return
		}
	}
}

// setHeader replaces the value of a header that an action has.
func setHeader(a ami.Action, key, value string) {
	for i, header := range a.Headers {
		if header.Key == key {
			a.Headers[i].Value = value
		}
	}
}

func headerOf(a ami.Action, key string) string { return (&ami.Message{Headers: a.Headers}).Get(key) }

// answered takes the answer to one of a request's actions. A late one counts as well.
func (r *request) answered(err error, limit driver.Timer) {
	switch {
	case channelGone(err) && r.clears(): // it ended with another one
	case errors.Is(err, ami.ErrRefused):
		r.Refuse(r.refusedWith(err))
	case err != nil: // the connection is over
		r.Finish(driver.ErrTimeout)
		return
	}
	if r.open--; r.open > 0 {
		return
	}
	limit.Stop()
	r.Settle()
}

func (r *request) clears() bool {
	return r.Params.Service == fsmpb.Service_CLEAR_CALL || r.Params.Service == fsmpb.Service_CLEAR_CONNECTION
}

// made is for a call that Asterisk was to make, whose first channel is there now, or never will be.
func (c *Conn) made(id string, made bool) {
	if done := c.making[id]; done != nil {
		delete(c.making, id)
		done(made)
	}
}

func refuse(category, value, reason string) *fsmpb.Outcome {
	return softswitch.Refused(category, value, reason).Outcome()
}

// actions are what Asterisk has to be asked for.
func (r *request) actions() (list []ami.Action, refusal *fsmpb.Outcome) {
	q := r.Params
	for _, s := range []string{q.Device, q.Group} {
		if !dialable(s) {
			return nil, refuse("operation", "invalidDestination", "the DN or the queue has characters that a dialplan could misread")
		}
	}
	switch q.Service {
	case fsmpb.Service_SET_AGENT_STATE:
		return r.agent()
	case fsmpb.Service_ANSWER_CALL, fsmpb.Service_HOLD_CALL, fsmpb.Service_RETRIEVE_CALL:
		if !r.own.Notify {
			return nil, errNoNotify.Outcome()
		}
	case fsmpb.Service_CLEAR_CONNECTION, fsmpb.Service_CLEAR_CALL:
	default:
		return nil, softswitch.ErrNotSupported.Outcome()
	}
	at := r.Channels(r.Model.Graph)
	if len(at) == 0 {
		return nil, errNoConnection.Outcome()
	}
	switch q.Service {
	case fsmpb.Service_CLEAR_CONNECTION, fsmpb.Service_CLEAR_CALL:
		for _, x := range at {
			if q.Service == fsmpb.Service_CLEAR_CONNECTION && r.Model.NamesHangUp(x) {
				list = append(list, setvar(x.ID, clearedVariable, "1"))
			}
			list = append(list, ami.NewAction("Hangup", "Channel", x.ID, "Cause", "16"))
		}
	default:
		event := "talk"
		if q.Service == fsmpb.Service_HOLD_CALL {
			event = "hold"
		}
		return []ami.Action{ami.NewAction("PJSIPNotify", "Channel", at[0].Name, "Variable", "Event="+event)}, nil
	}
	return list, nil
}

// dialable tells whether a number or name is no more than that: dialplans put what was dialled into
// their own commands, where a comma or an ampersand begins another one.
func dialable(s string) bool {
	return len(s) <= 80 && strings.Trim(strings.ToLower(s), "0123456789*#+._-abcdefghijklmnopqrstuvwxyz") == ""
}
