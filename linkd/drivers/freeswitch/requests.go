package freeswitch

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/phone"
	"github.com/holdline/holdline/transport/esl"
)

// request is a client's request that is being carried out, on a goroutine of its own.
type request struct {
	*Conn
	*softswitch.Task
	refusal *softswitch.Refusal // for a command that FreeSWITCH refuses
	pins    pins                // are checked before each write
}

// scripts are the supported services. Route points, recording and listening in are not among them.
var scripts = map[fsmpb.Service]func(*request) error{
	fsmpb.Service_MAKE_CALL:            (*request).makeCall,
	fsmpb.Service_ANSWER_CALL:          (*request).answer,
	fsmpb.Service_CLEAR_CONNECTION:     (*request).clear,
	fsmpb.Service_CLEAR_CALL:           (*request).clear,
	fsmpb.Service_HOLD_CALL:            (*request).hold,
	fsmpb.Service_RETRIEVE_CALL:        (*request).retrieve,
	fsmpb.Service_DEFLECT_CALL:         (*request).deflect,
	fsmpb.Service_SINGLE_STEP_TRANSFER: (*request).singleStepTransfer,
	fsmpb.Service_CONSULTATION_CALL:    (*request).consult,
	fsmpb.Service_RECONNECT_CALL:       (*request).reconnect,
	fsmpb.Service_TRANSFER_CALL:        (*request).transfer,
	fsmpb.Service_CONFERENCE_CALL:      (*request).conference,
	fsmpb.Service_ALTERNATE_CALL:       (*request).alternate,
	fsmpb.Service_GENERATE_DIGITS:      (*request).digits,
	fsmpb.Service_ASSOCIATE_DATA:       (*request).associate,
	fsmpb.Service_SET_AGENT_STATE:      (*request).setAgentState,
}

var (
	errCallingDevice = softswitch.Refused("operation", "invalidCallingDeviceID", "FreeSWITCH cannot ring the DN's phone: check that it is a registered user of the domain")
	errCommand       = softswitch.ErrNoConnection.Because("FreeSWITCH has rejected a command, as it does after a hang-up: the leader's log has its response")
	errForeign       = softswitch.Refused("operation", "privilegeViolationSpecifiedDevice", "the connection is not a phone of this switch")
	errValue         = softswitch.Refused("operation", "invalidParameterValue", "a value is too long, or has characters that FreeSWITCH could misread")
	errAgentState    = softswitch.Refused("operation", "invalidAgentState", "mod_callcenter has no such agent state")
)

// RegisterRouter implements driver.Conn.
func (c *Conn) RegisterRouter(device string, done func(up, answered bool), lost func()) {
	c.o.Logger.Info("request refused: Holdline does not offer this service on FreeSWITCH", "link", c.o.Name, "device", device, "service", "ROUTE_REGISTER")
	c.link.RegisterRouter(device, done, lost)
}

// Execute implements driver.Conn.
func (c *Conn) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	c.Tasks.Execute(intent, prepare, done, func(t *softswitch.Task) func() {
		return t.Script(t.First.GetCall(), func() error {
			if script := scripts[t.Params.Service]; script != nil {
				return script(&request{Conn: c, Task: t, refusal: errCommand})
			}
			return softswitch.ErrNotSupported
		})
	})
}

// withModel runs f with the event lock held.
func (r *request) withModel(f func(p *pbxModel) error) (err error) {
	r.WithEventLock(func() { err = f(r.Model) })
	return err
}

// write sends commands together, and waits for the response to the last. With settles, that response
// settles the request in its place among the events.
func (r *request) write(settles bool, commands ...esl.Command) error {
	if slices.ContainsFunc(commands, func(c esl.Command) bool { return c.Err() != nil }) {
		return errValue
	}
	if len(commands) == 0 {
		return nil
	}
	if err := r.withModel(r.pins.check); err != nil {
		return err
	}
	if err := r.BeforeWrite(); err != nil {
		return err
	}
	result := make(chan error, 1)
	last := r.inPlace(func(err error) {
		if errors.Is(err, esl.ErrRefused) {
			err = r.refusedWith(err)
		}
		if err == nil && settles {
			r.Settle()
		}
		result <- err
	})
	for i, command := range commands {
		r.CountRequest()
		traceCommand(r.o.Trace, command)
		if err := r.server.client.Send(command, func(_ string, err error) {
			if i == len(commands)-1 {
				last(err)
			}
		}); err != nil {
			return err
		}
	}
	return r.Receive(result)
}

// refusedWith translates FreeSWITCH's refusal of a command. It returns nil if the request accepts that.
// The server's text may repeat the command, so it goes only to the node log.
func (r *request) refusedWith(err error) error {
	r.o.Logger.Info("command refused", "link", r.o.Name, "intent", r.Intent, "error", err)
	if r.refusal == nil {
		return nil
	}
	return r.refusal
}

// finish is write for a request's last commands.
func (r *request) finish(commands ...esl.Command) error { return r.write(true, commands...) }

// until writes commands, and settles the request at the event after which shows reports true.
func (r *request) until(shows func(p *pbxModel) bool, commands ...esl.Command) error {
	return r.Until(func() error { return r.write(false, commands...) }, func() bool { return shows(r.Model) })
}

// target is a number or DN that a request dials.
type target struct {
	number   string
	word     esl.Word // the number, checked
	dialplan string   // the XML of the tenant's context, if it was read
}

// destination returns the request's target.
func (r *request) destination() (target, error) {
	number := r.tenant.names.DN(r.Params.Destination)
	to := esl.Name(number)
	if !to.Valid() {
		number = phone.PlainNumber(r.Params.Destination)
		to = esl.Number(number)
	}
	if !to.Valid() {
		return target{}, softswitch.ErrDestination
	}
	return target{number: number, word: to}, nil
}

// routedDestination also refuses a number that the dialplan is certain to lack, because FreeSWITCH would
// accept it and hang up on the caller.
func (r *request) routedDestination() (target, error) {
	to, err := r.destination()
	if err != nil {
		return to, err
	}
	to.dialplan, err = r.readDialplan()
	if err == nil && esl.Unroutable(to.dialplan, to.number) {
		err = softswitch.ErrUnrouted
	}
	return to, err
}

// data yields the request's variables that the setting lists, with their values encoded. One that is too
// long is emptied, so that the channel keeps no earlier value.
func (r *request) data(yield func(string, esl.Word) bool) {
	for _, v := range r.Params.Data.GetNamed().GetVariables() {
		if v.Element != 0 || !slices.Contains(r.own.Variables.Items(), v.Name) {
			continue
		}
		value := esl.Data(string(v.Value))
		if !value.Valid() {
			r.o.Logger.Warn("variable emptied on the channel: its value is too long", "link", r.o.Name, "intent", r.Intent, "variable", v.Name)
			value = esl.Data("")
		}
		if !yield(v.Name, value) {
			return
		}
	}
}

// dialVariables returns the variables of a channel that the request creates.
func (r *request) dialVariables() *esl.Variables {
	v := new(esl.Variables)
	v.Set("domain_name", esl.Name(r.own.Domain))
	for name, value := range r.data {
		v.Set(name, value)
	}
	return v
}

// setData returns the commands that put the request's data on the parties of a call. The caller must hold the event
// lock.
func (r *request) setData(call *callgraph.Call) (list []esl.Command) {
	for name, value := range r.data {
		for _, x := range call.Members() {
			if x.Talks() && !x.IsConsulting() && !x.IsShared() {
				list = append(list, esl.API("uuid_setvar %s %s %s", esl.ID(x.ID), esl.Name(name), value))
			}
		}
	}
	return list
}

func (r *request) associate() error {
	var commands []esl.Command
	r.WithEventLock(func() { commands = r.setData(r.Model.Calls[r.First.GetCall()]) })
	return r.finish(commands...)
}

// jobID returns a UUID for the job or channel that the request creates.
func (r *request) jobID() string {
	h := sha256.Sum256(fmt.Appendf(nil, "%s/%s/%d", r.o.Cluster, r.o.Switch, r.Intent))
	h[6], h[8] = h[6]&0x0f|0x80, h[8]&0x3f|0x80 // version 8 of RFC 9562
	return fmt.Sprintf("%x-%x-%x-%x-%x", h[:4], h[4:6], h[6:8], h[8:10], h[10:16])
}

// makeCall rings the caller's phone, and sends it into the dialplan when it answers.
func (r *request) makeCall() error {
	to, err := r.destination()
	if err != nil {
		return err
	}
	var user esl.Word
	r.WithEventLock(func() { user = esl.Name(r.Model.Endpoint(r.Model.Resolve(r.Params.Device))) })
	if !user.Valid() || r.tenant.names.DN(r.Params.Device) == "" && !callgraph.IsNumber(r.Params.Device) {
		return errCallingDevice // a name with an @ would be another tenant's phone
	}
	id, v := r.jobID(), r.dialVariables()
	v.Set(requestedBy, esl.ID(id))
	for _, name := range []string{requestedTo, "origination_caller_id_number", "origination_caller_id_name"} {
		v.Set(name, to.word)
	}
	if r.Params.Option == "doNotPrompt" {
		v.Set("sip_auto_answer", esl.Phrase("true"))
	}
	r.presentAtAnswer(v, user)
	if err := r.addRingback(v); err != nil {
		return err
	}
	return r.until(func(p *pbxModel) bool {
		switch call := r.last[channelID]; id {
		case r.last[variable+requestedBy]:
			if c := p.Channels[call]; c.InCall() {
				call = c.Call.Name
			}
			r.Result.Connection = &fsmpb.SwitchConn{Call: call, Device: r.Params.Device}
		case r.last["Job-UUID"]:
			r.Refuse(errCallingDevice) // it is not registered
		default:
			return false
		}
		return true
	}, esl.Background(esl.ID(id), "originate %suser/%s@%s %s XML %s", v.Word(), user, esl.Name(r.own.Domain), to.word, esl.Name(r.own.Context)))
}

// answer sends a NOTIFY, which not every phone obeys. uuid_answer does nothing to a ringing phone.
func (r *request) answer() error {
	var id string
	if err := r.withModel(func(p *pbxModel) error {
		switch at := r.Channels(p.Graph); {
		case len(at) == 0:
			return softswitch.ErrNoConnection
		case !at[0].IsPhone() || !at[0].WasDialled() || at[0].Phase == callgraph.PhaseUp:
			return softswitch.ErrWrongState.Because("the DN's phone is not ringing")
		default:
			id = at[0].ID
			return nil
		}
	}); err != nil {
		return err
	}
	return r.finish(esl.API("uuid_phone_event %s talk", esl.ID(id)))
}

// clear hangs up a connection or a call. A consulting channel is in two calls, and hanging it up would
// complete a transfer, so its call is ended at the other side.
func (r *request) clear() error {
	var commands []esl.Command
	r.WithEventLock(func() {
		p := r.Model
		call := p.Calls[r.First.GetCall()]
		commands = append(r.markCleared(), hangUp(r.Channels(p.Graph), nil)...)
		for _, x := range p.Consulters(call) {
			if !x.IsForeign() && (r.Params.Service == fsmpb.Service_CLEAR_CALL || x.Device == p.Resolve(r.First.Device)) {
				commands = hangUp(call.Channels, x)
			}
		}
	})
	if len(commands) == 0 {
		return softswitch.ErrNoConnection
	}
	r.refusal = nil // the channel has ended with another one
	return r.finish(commands...)
}

// hangUp returns the commands that end some channels of a call, except one and those that are
// another tenant's to end.
func hangUp(channels []*callgraph.Channel, except *callgraph.Channel) (commands []esl.Command) {
	for _, c := range channels {
		if c != except && c.Call.MayClear(c) {
			commands = append(commands, esl.API("uuid_kill %s", esl.ID(c.ID)))
		}
	}
	return commands
}

// phone returns the request's connected channel if it is a phone of the tenant. Any other party has its
// own rights, and may be another tenant's phone.
func (r *request) phone(p *pbxModel) (*callgraph.Channel, error) {
	c, err := r.Connected(p.Graph)
	if err == nil && !c.IsPhone() {
		return nil, errForeign
	}
	return c, err
}

// onConnected finishes with the commands that f makes for the request's connected channel. f runs with the event lock
// held.
func (r *request) onConnected(f func(p *pbxModel, c *callgraph.Channel) ([]esl.Command, error)) error {
	var commands []esl.Command
	if err := r.withModel(func(p *pbxModel) error {
		c, err := r.phone(p)
		if err == nil {
			commands, err = f(p, c)
		}
		return err
	}); err != nil {
		return err
	}
	return r.finish(commands...)
}

// digits go to the other party directly, so that they cannot start the phone's feature codes.
func (r *request) digits() error {
	return r.onConnected(func(p *pbxModel, c *callgraph.Channel) ([]esl.Command, error) {
		digits := esl.Digits(string(r.Secret.Digits))
		if peer := p.peer(c); peer != nil {
			return []esl.Command{esl.API("uuid_send_dtmf %s %s", esl.ID(peer.ID), digits)}, nil
		}
		return []esl.Command{esl.API("uuid_recv_dtmf %s %s", esl.ID(c.ID), digits)}, nil
	})
}

// markCleared returns the commands that make a ClearConnection its party's hang-up. The caller must hold the event
// lock.
func (r *request) markCleared() (commands []esl.Command) {
	for _, c := range r.Channels(r.Model.Graph) {
		if r.Params.Service == fsmpb.Service_CLEAR_CONNECTION && r.Model.NamesHangUp(c) {
			commands = append(commands, esl.API("uuid_setvar %s "+clearedByClient+" true", esl.ID(c.ID)))
		}
	}
	return commands
}
