package amilink

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A script is a request whose actions depend on the responses to earlier ones. It runs on the
// request's goroutine, and returns nil if the request is done, a *refusal, or why its outcome is unknown.
type script func(*request) error

var scripts = map[fsmpb.Service]script{
	fsmpb.Service_MAKE_CALL:              (*request).makeCall,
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

// refusal is a script's negative outcome.
type refusal struct{ category, value string }

func (e *refusal) Error() string { return e.category + "/" + e.value }

func refused(category, value string) error { return &refusal{category, value} }

var (
	errNoConnection = refused("operation", "invalidConnectionID")
	errNoDialplan   = refused("operation", "serviceNotSupported")
	errDestination  = refused("operation", "invalidDestination")
	errWrongState   = refused("stateIncompatibility", "invalidConnectionState")
)

// script finds a request's script, and its place behind earlier scripts on the same call: each must
// see what the one before has done. It must be called in turn.
func (r *request) script() (s script, earlier <-chan struct{}, release func()) {
	s = scripts[r.Request.Service]
	c := r.waiter()
	if c != nil && r.Request.Service == fsmpb.Service_DEFLECT_CALL {
		s = (*request).routeSelect
	}
	if len(r.clearsConsulters()) > 0 {
		s = (*request).clearConsulting
	}
	key := r.First.GetCall()
	if c != nil {
		key = c.Call.Name
	}
	if s == nil || key == "" {
		return s, nil, func() {}
	}
	mine := make(chan struct{})
	earlier, r.turns[key] = r.turns[key], mine
	return s, earlier, func() {
		if close(mine); r.turns[key] == mine {
			delete(r.turns, key)
		}
	}
}

// run runs a script and settles its request.
func (r *request) run(s script, earlier <-chan struct{}, release func()) {
	r.deadline = time.Now().Add(r.o.RequestTimeout)
	if earlier != nil {
		<-earlier // it ends by its own deadline, or with the connection
	}
	err := s(r)
	r.InTurn(func() {
		defer release()
		no, isRefusal := errors.AsType[*refusal](err)
		switch {
		case r.settled:
			return
		case isRefusal:
			r.result = refuse(no.category, no.value)
		case errors.Is(err, ami.ErrRefused):
			r.result = r.refusedWith(err)
		case err != nil && r.written:
			r.finished(driver.ErrTimeout)
			return
		case err != nil:
			r.finished(err)
			return
		}
		r.settle()
	})
}

// do writes actions that change something, one after the other, while the request is still valid.
func (r *request) do(actions ...ami.Action) error {
	for _, a := range actions {
		if err := r.still(); err != nil {
			return err
		}
		r.written = true
		if _, err := r.query(a); err != nil {
			return err
		}
	}
	return nil
}

// query writes an action and waits for its response.
func (r *request) query(a ami.Action) (*ami.Message, error) {
	var response *ami.Message
	answered := make(chan error, 1)
	if err := r.ask(a, func(answer ami.Answer, err error) {
		response = answer.Response
		answered <- err
	}); err != nil {
		return nil, err
	}
	if err := r.wait(answered); err != nil {
		return nil, err
	}
	return response, nil
}

func (r *request) wait(result <-chan error) error {
	limit := time.NewTimer(time.Until(r.deadline))
	defer limit.Stop()
	select {
	case err := <-result:
		return err
	case <-limit.C:
		return driver.ErrTimeout
	case <-r.Done():
		return driver.ErrTimeout
	}
}

// get reads a variable or a function; without a channel, a global one.
func (r *request) get(channel, name string) (string, error) {
	m, err := r.query(ami.NewAction("Getvar", "Channel", channel, "Variable", name))
	if err != nil {
		return "", err
	}
	return m.Get("Value"), nil
}

// inDialplan refuses an extension that does not exist. Without func_dialplan it accepts any.
func (r *request) inDialplan(channel, context, exten string, refusal error) error {
	exists, err := r.get(channel, "DIALPLAN_EXISTS("+context+","+exten+",1)")
	if err == nil && exists == "0" {
		return refusal
	}
	return err
}

// watcher is a script that waits for the picture to show an action's effect.
type watcher struct {
	shows func() bool
	seen  chan error
}

// until writes an action and settles the request in the place of the event after which shows
// reports true. shows runs in turn, and may fill in the result.
func (r *request) until(a ami.Action, shows func() bool) error {
	return r.await(a, func() bool {
		if !shows() {
			return false
		}
		r.settle()
		return true
	})
}

// await is until for an action that is not the request's last.
func (r *request) await(a ami.Action, shows func() bool) error {
	w := &watcher{seen: make(chan error, 1), shows: shows}
	r.InTurn(func() { r.watchers = append(r.watchers, w) })
	defer r.InTurn(func() { r.watchers = slices.DeleteFunc(r.watchers, func(x *watcher) bool { return x == w }) })
	if err := r.do(a); err != nil {
		return err
	}
	return r.wait(w.seen)
}

// watch shows the watchers the picture after an event. It must be called in turn.
func (c *Conn) watch() {
	c.watchers = slices.DeleteFunc(c.watchers, func(w *watcher) bool {
		if !w.shows() {
			return false
		}
		w.seen <- nil
		return true
	})
}

// channelGone reports whether Asterisk refused an action because its channel has hung up.
func channelGone(err error) bool {
	return errors.Is(err, ami.ErrRefused) && strings.Contains(err.Error(), "No such channel")
}

// refusedWith is the outcome of a request that Asterisk refused.
func (r *request) refusedWith(err error) *fsmpb.Outcome {
	r.log.Info("request refused", "intent", r.intent, "error", err)
	if strings.Contains(err.Error(), "Permission denied") {
		return refuse("operation", "securityViolation") // the user lacks a right in manager.conf
	}
	if strings.Contains(err.Error(), "unknown command") {
		return refuse("operation", "serviceNotSupported") // its module is not loaded
	}
	return r.refusal()
}

// connected finds the channel of the request's first connection, which must have been answered.
func (r *request) connected() (c *callgraph.Channel, err error) {
	r.InTurn(func() {
		switch at := r.channels(); {
		case len(at) == 0:
			err = errNoConnection
		case !at[0].Talks() || at[0].Device != r.picture.Resolve(r.First.Device):
			err = errWrongState
		default:
			c = at[0]
		}
	})
	return c, err
}
