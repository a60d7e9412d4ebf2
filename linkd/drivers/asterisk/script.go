package asterisk

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A script is a request whose actions depend on the responses to earlier ones. It runs on the
// request's goroutine, and returns nil if the request is done, a refusal, or why its outcome is unknown.
type script func(*request) error

var scripts = map[fsmpb.Service]script{
	fsmpb.Service_MAKE_CALL:              (*request).makeCall,
	fsmpb.Service_DEFLECT_CALL:           (*request).deflect,
	fsmpb.Service_SINGLE_STEP_TRANSFER:   (*request).blindTransfer,
	fsmpb.Service_GENERATE_DIGITS:        (*request).generateDigits,
	fsmpb.Service_ROUTE_SELECT:           (*request).routeSelect,
	fsmpb.Service_ROUTE_END:              (*request).routeEnd,
	fsmpb.Service_PLAY_MESSAGE:           (*request).play,
	fsmpb.Service_STOP_PLAYING:           (*request).stopPlaying,
	fsmpb.Service_ASSOCIATE_DATA:         (*request).associate,
	fsmpb.Service_CONSULTATION_CALL:      (*request).consult,
	fsmpb.Service_RECONNECT_CALL:         (*request).reconnect,
	fsmpb.Service_TRANSFER_CALL:          (*request).transfer,
	fsmpb.Service_CONFERENCE_CALL:        (*request).conference,
	fsmpb.Service_ALTERNATE_CALL:         (*request).alternate,
	fsmpb.Service_RECORD_MESSAGE:         (*request).record,
	fsmpb.Service_SUSPEND_RECORDING:      (*request).muteRecording,
	fsmpb.Service_RESUME_RECORDING:       (*request).muteRecording,
	fsmpb.Service_STOP_RECORDING:         (*request).stopRecording,
	fsmpb.Service_SINGLE_STEP_CONFERENCE: (*request).listen,
}

// script finds a request's script, and the call or agent whose earlier scripts it waits for. The caller must hold the
// event lock.
func (r *request) script() (s script, call string) {
	if r.Params.Service == fsmpb.Service_SET_AGENT_STATE {
		return (*request).setAgentState, "agent " + r.Model.Resolve(r.Params.Device)
	}
	s = scripts[r.Params.Service]
	c := r.waiter()
	if c != nil && r.Params.Service == fsmpb.Service_DEFLECT_CALL {
		s = (*request).routeSelect
	}
	if len(r.clearsConsulters()) > 0 {
		s = (*request).clearConsulting
	}
	if c != nil {
		return s, c.Call.Name
	}
	return s, r.First.GetCall()
}

// run runs a script, and translates Asterisk's refusal.
func (r *request) run(s script) error {
	err := s(r)
	if errors.Is(err, ami.ErrRefused) {
		return r.refusedWith(err)
	}
	return err
}

// do writes actions that change something, one after the other, while the request is still valid.
func (r *request) do(actions ...ami.Action) error {
	if err := r.checkConnection(); err != nil {
		return err
	}
	for _, a := range actions {
		if err := r.BeforeWrite(); err != nil {
			return err
		}
		if err := r.write(a); err != nil {
			return err
		}
	}
	return nil
}

// write is query for an action that changes something. BeforeWrite must have passed.
func (r *request) write(a ami.Action) error {
	_, err := r.query(a)
	return err
}

// checkConnection runs verify. A channel outlives its calls, so it can be in another one after any wait.
func (r *request) checkConnection() (err error) {
	if r.verify != nil {
		r.WithEventLock(func() { err = r.verify() })
	}
	return err
}

// settleBy writes a script's last action, whose response is the outcome even if it is late.
func (r *request) settleBy(a ami.Action) error {
	if err := r.checkConnection(); err != nil {
		return err
	}
	if err := r.BeforeWrite(); err != nil {
		return err
	}
	settled := make(chan error, 1)
	if err := r.ask(a, func(_ ami.Answer, err error) {
		if errors.Is(err, ami.ErrRefused) {
			r.Result, err = r.refusedWith(err).Outcome(), nil
		}
		if err == nil {
			r.Settle()
		}
		settled <- err
	}); err != nil {
		return err
	}
	return r.Receive(settled)
}

// query writes an action and waits for its response.
func (r *request) query(a ami.Action) (ami.Answer, error) {
	var answer ami.Answer
	answered := make(chan error, 1)
	if err := r.ask(a, func(received ami.Answer, err error) {
		answer = received
		answered <- err
	}); err != nil {
		return ami.Answer{}, err
	}
	if err := r.Receive(answered); err != nil {
		return ami.Answer{}, err
	}
	return answer, nil
}

// get reads a variable or a function; without a channel, a global one.
func (r *request) get(channel, name string) (string, error) {
	answer, err := r.query(ami.NewAction("Getvar", "Channel", channel, "Variable", name))
	if err != nil {
		return "", err
	}
	return answer.Response.Get("Value"), nil
}

// inDialplan refuses an extension that does not exist. Without func_dialplan it accepts any.
func (r *request) inDialplan(channel, context, exten string, refusal error) error {
	unknown, err := getter(r.get).lacks(channel, context, exten)
	if unknown {
		return refusal
	}
	return err
}

// until is softswitch.Task.Until for an action.
func (r *request) until(a ami.Action, shows func() bool) error {
	return r.Until(func() error { return r.do(a) }, shows)
}

// await is until for an action that is not the request's last.
func (r *request) await(a ami.Action, shows func() bool) error {
	return r.Await(func() error { return r.do(a) }, shows)
}

// channelGone reports whether Asterisk refused an action because its channel has hung up.
func channelGone(err error) bool {
	return errors.Is(err, ami.ErrRefused) && strings.Contains(err.Error(), "No such channel")
}

// shuttingDown reports whether Asterisk refused an action as it refuses all, whatever they are about.
func shuttingDown(err error) bool {
	return errors.Is(err, ami.ErrRefused) && strings.Contains(err.Error(), "shutting down")
}

// finder returns the channel that a request acts on, or the refusal. It runs with the event lock held.
type finder func(*callgraph.Graph) (*callgraph.Channel, error)

// pin finds a channel. The script's later writes are refused unless find still returns it.
func (r *request) pin(find finder) (c *callgraph.Channel, err error) {
	r.WithEventLock(func() { c, err = find(r.Model.Graph) })
	r.verify = func() error {
		now, err := find(r.Model.Graph)
		if err == nil && now.ID != c.ID {
			return errWrongState
		}
		return err
	}
	return c, err
}

// connected pins the channel of the request's first connection, which must have been answered.
func (r *request) connected() (*callgraph.Channel, error) { return r.pin(r.Connected) }
