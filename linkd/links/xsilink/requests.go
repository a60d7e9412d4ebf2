package xsilink

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// requests put to BroadWorks what clients ask for.
type requests struct {
	*link
	views  *views
	taps   []*tap
	fenced <-chan struct{} // see channels
}

// Execute implements driver.Conn: a client's request becomes one request of
// Xsi-Actions (§3.5.4). Until a new leader's channel is the only one, the server spreads events over
// several, and those of different users lose their order. So requests wait for that.
func (q *requests) Execute(intent uint64, order func() (*driver.Order, error), done func(error)) {
	q.later(driver.Traffic, func(ctx context.Context) {
		select {
		case <-q.fenced:
		case <-ctx.Done():
		}
		result, err := q.carryOut(ctx, intent, order)
		q.InTurn(func() {
			if err == nil {
				result.Intent = intent
				q.Tell(driver.OutcomeFact(result))
			}
			done(err)
		})
	}, done)
}

func (q *requests) carryOut(ctx context.Context, intent uint64, order func() (*driver.Order, error)) (*fsmpb.Outcome, error) {
	o, err := order()
	if err != nil {
		return nil, err
	}
	ctx = xsi.ForCallControl(ctx)
	still := func() error {
		_, err := order()
		return err
	}
	r := &request{requests: q, Order: o, still: still, result: &fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}}
	act, refusal := r.action(ctx)
	if refusal != nil {
		return refusal, nil
	}
	if r.looked { // that took a while
		if err := still(); err != nil {
			return nil, err
		}
	}
	err = q.took(time.Now(), act(r, ctx))
	if no, ok := errors.AsType[*rejection](err); ok {
		return no.outcome, no.err
	}
	switch status, answered := errors.AsType[*xsi.StatusError](err); {
	case err == nil:
		q.InTurn(func() { q.noteTap(o) })
		return r.result, nil
	case !xsi.NotObeyed(err):
		q.log.Warn("request outcome unknown", "intent", intent, "error", err)
		return nil, driver.ErrTimeout
	case answered:
		refusal := refuse(r.refusal(err))
		code := 0
		if status.Info != nil {
			code = status.Info.ErrorCode
		}
		q.log.Info("request refused", "intent", intent, "status", status.Status, "code", code, "told", refusal.Value) // whom it was about may be nobody's business
		return refusal, nil
	}
	return nil, errors.Join(driver.ErrNotWritten, err)
}

// refuse is the outcome of a request that is refused.
func refuse(category, value string) *fsmpb.Outcome {
	return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: category, Value: value}
}

// rejection is the error of an action that has changed nothing at the switch. It has either the
// request's outcome, or the reason why the request may no longer be sent.
type rejection struct {
	outcome *fsmpb.Outcome
	err     error
}

func (e *rejection) Error() string { return fmt.Sprint("not sent: ", e.outcome.GetValue(), e.err) }

func reject(category, value string) error { return &rejection{outcome: refuse(category, value)} }

// refusal says in CSTA's words (ECMA-323, CSTAErrorCode) why BroadWorks refused.
func (r *request) refusal(err error) (category, value string) {
	status, _ := errors.AsType[*xsi.StatusError](err)
	switch {
	case status.Is(xsi.ErrOverload):
		return "systemResourceAvailibility", "resourceBusy"
	case status.Status == http.StatusUnauthorized:
		return "systemResourceAvailibility", "resourceOutOfService"
	case status.Status == http.StatusNotFound && r.Request.Service == fsmpb.Service_MAKE_CALL:
		return "operation", "invalidCallingDeviceID"
	case status.Status == http.StatusNotFound && r.Request.SwitchRoute != "":
		return "operation", fsm.LeftRoutePoint
	case status.Status == http.StatusNotFound && r.First == nil:
		return "operation", "invalidDeviceID"
	case status.Status == http.StatusNotFound:
		return "operation", "invalidConnectionID"
	case status.Status == http.StatusForbidden && r.lost(r.First, r.Second):
		return "operation", "requestIncompatibleWithConnection"
	case errors.Is(err, errNotHeld):
		return "stateIncompatibility", "noActiveCall"
	}
	if is, ok := refusals[r.Request.Service]; ok {
		return is[0], is[1]
	}
	return "stateIncompatibility", "invalidObjectState"
}

// refusals are the categories and values of refusals that say no more.
var refusals = map[fsmpb.Service][2]string{
	fsmpb.Service_MAKE_CALL:            {"operation", "invalidDestination"},
	fsmpb.Service_CONSULTATION_CALL:    {"operation", "invalidDestination"},
	fsmpb.Service_SINGLE_STEP_TRANSFER: {"operation", "invalidDestination"},
	fsmpb.Service_DEFLECT_CALL:         {"operation", "invalidDestination"},
	fsmpb.Service_ROUTE_SELECT:         {"operation", "invalidDestination"},
	fsmpb.Service_ROUTE_END:            {"operation", "generic"},
	fsmpb.Service_SET_AGENT_STATE:      {"operation", "invalidAgentState"},
	fsmpb.Service_SET_FORWARDING:       {"operation", "invalidForwardingDestination"},
	fsmpb.Service_ANSWER_CALL:          {"stateIncompatibility", "noCallToAnswer"},
	fsmpb.Service_HOLD_CALL:            {"stateIncompatibility", "noActiveCall"},
	fsmpb.Service_RETRIEVE_CALL:        {"stateIncompatibility", "noHeldCall"},
	fsmpb.Service_CLEAR_CONNECTION:     {"stateIncompatibility", "noConnectionToClear"},
	fsmpb.Service_CLEAR_CALL:           {"stateIncompatibility", "noConnectionToClear"},
}

// lost reports whether a refused request is about a call from before a failover, and requests its
// snapshot. That marks the call as beyond control if the refusal can have had no other cause.
func (r *request) lost(conns ...*fsmpb.SwitchConn) (lost bool) {
	r.InTurn(func() {
		for _, x := range conns {
			if x == nil {
				continue
			}
			for _, h := range r.views.of(x.Device).of(x.Call) {
				if h.old {
					h.noControl, lost = h.noControl || alwaysAllowed(r.Request.Service, h), true
					r.Tell(driver.LostFact(x.Device, "the server refused a request on a call from before a failover"))
				}
			}
		}
	})
	return lost
}

// alwaysAllowed reports whether a server that controls a half accepts a service on it.
func alwaysAllowed(service fsmpb.Service, h *half) bool {
	clears := service == fsmpb.Service_CLEAR_CONNECTION || service == fsmpb.Service_CLEAR_CALL
	return clears || service == fsmpb.Service_HOLD_CALL && h.state == xsi.CallActive
}

// request is a client's request that is being carried out.
type request struct {
	*requests
	*driver.Order
	still  func() error // tells whether it may go on
	looked bool         // BroadWorks had to be asked for a call
	result *fsmpb.Outcome

	device        string // whose request it is at BroadWorks
	user          xsi.User
	first, second *half
	meets         bool // the first one is in a conference that the device controls
}

// act carries out a request, and fills in what its answer names.
type act func(*request, context.Context) error

// onCall are the requests about one call, onCalls those about an active call and a held one.
var (
	onCall = map[fsmpb.Service]act{
		fsmpb.Service_ANSWER_CALL:            func(r *request, ctx context.Context) error { return r.user.Talk(ctx, r.first.id) },
		fsmpb.Service_RETRIEVE_CALL:          (*request).talk,
		fsmpb.Service_HOLD_CALL:              (*request).hold,
		fsmpb.Service_CLEAR_CONNECTION:       (*request).clear,
		fsmpb.Service_CLEAR_CALL:             (*request).clear,
		fsmpb.Service_CONSULTATION_CALL:      func(r *request, ctx context.Context) error { return r.aside(ctx, (*request).dial) },
		fsmpb.Service_SINGLE_STEP_TRANSFER:   (*request).sendOn,
		fsmpb.Service_DEFLECT_CALL:           (*request).sendOn,
		fsmpb.Service_SINGLE_STEP_CONFERENCE: (*request).listen,
		fsmpb.Service_RECORD_MESSAGE:         (*request).record,
		fsmpb.Service_SUSPEND_RECORDING:      func(r *request, ctx context.Context) error { return r.user.PauseRecording(ctx, r.first.id) },
		fsmpb.Service_RESUME_RECORDING:       func(r *request, ctx context.Context) error { return r.user.ResumeRecording(ctx, r.first.id) },
		fsmpb.Service_STOP_RECORDING:         func(r *request, ctx context.Context) error { return r.user.StopRecording(ctx, r.first.id) },
		fsmpb.Service_GENERATE_DIGITS: func(r *request, ctx context.Context) error {
			return r.user.TransmitDTMF(ctx, r.first.id, string(r.Secret.Digits))
		},
	}
	onCalls = map[fsmpb.Service]act{
		fsmpb.Service_ALTERNATE_CALL: func(r *request, ctx context.Context) error { return r.aside(ctx, (*request).talkToSecond) },
		fsmpb.Service_RECONNECT_CALL: func(r *request, ctx context.Context) error { return r.user.Reconnect(ctx, r.second.id) },
		fsmpb.Service_TRANSFER_CALL: func(r *request, ctx context.Context) error {
			return r.user.ConsultTransfer(ctx, r.second.id, r.first.id)
		},
		fsmpb.Service_CONFERENCE_CALL: (*request).confer,
	}
)

// action finds out which request of Xsi-Actions a client's request is, and the calls that it
// is about. A refusal is what it can't be.
func (r *request) action(ctx context.Context) (a act, refusal *fsmpb.Outcome) {
	r.by(r.Request.Device)
	if a, refusal = r.feature(); a != nil || refusal != nil {
		return a, refusal
	}
	if a, refusal = r.atRoutePoint(); a != nil || refusal != nil {
		return a, refusal
	}
	if a = r.atQueue(); a != nil {
		return a, nil
	}
	service := r.Request.Service
	switch service {
	case fsmpb.Service_ASSOCIATE_DATA:
		return nil, r.result // the state keeps it
	case fsmpb.Service_MAKE_CALL:
		return (*request).dial, nil
	case fsmpb.Service_CLEAR_CALL:
		r.InTurn(func() { r.First = r.views.anyPart(r.First) })
	case fsmpb.Service_CLEAR_CONNECTION:
		r.InTurn(func() { r.First, r.first = r.views.leg(r.First) })
	}
	if r.First.GetDevice() == "" {
		return nil, refuse("operation", "serviceNotSupported")
	}
	r.by(r.First.Device)
	var err error
	if r.first == nil {
		r.first, err = r.find(ctx, r.First)
	}
	if err == nil && r.Second != nil {
		r.second, err = r.find(ctx, r.Second)
	}
	if errors.Is(err, xsi.ErrOverload) {
		return nil, refuse("systemResourceAvailibility", "resourceBusy")
	}
	if err != nil {
		return nil, refuse("operation", "invalidConnectionID")
	}
	r.InTurn(func() { r.meets = r.views.inConference(r.device, r.first) })
	if a = onCall[service]; a == nil && r.second != nil {
		a = onCalls[service]
	}
	if a == nil {
		return nil, refuse("operation", "serviceNotSupported")
	}
	return a, r.mayListen()
}

// by says whose request it is.
func (r *request) by(device string) { r.device, r.user = device, r.client.User(r.userID(device)) }

// find finds a device's half of a call: among what is known of it, or else by asking
// BroadWorks.
func (r *request) find(ctx context.Context, x *fsmpb.SwitchConn) (h *half, err error) {
	if r.InTurn(func() { h = r.views.halfOf(x) }); h != nil {
		return h, nil
	}
	r.looked = true
	calls, err := r.callsOf(ctx, x.Device)
	if err != nil {
		return nil, err
	}
	for _, call := range calls {
		if call.ExtTrackingID == x.Call || len(calls) == 1 {
			return &half{id: call.CallID, tracking: call.ExtTrackingID, personality: call.Personality, state: call.State,
				far: r.deviceOf(call.RemoteParty)}, nil
		}
	}
	return nil, xsi.ErrNotFound
}

// dial makes a call. Its answer names it.
func (r *request) dial(ctx context.Context) error {
	info, err := r.user.Dial(ctx, xsi.DialRequest{Address: r.Request.Destination})
	if err == nil {
		r.result.Connection = &fsmpb.SwitchConn{Call: info.ExternalTrackingID, Device: r.device}
		r.result.Linkage = info.ExternalTrackingID
	}
	return err
}

func (r *request) talk(ctx context.Context) error {
	if r.meets {
		return r.user.TalkConference(ctx)
	}
	return r.user.Talk(ctx, r.first.id)
}

func (r *request) hold(ctx context.Context) error {
	if r.meets {
		return r.user.HoldConference(ctx)
	}
	return r.user.Hold(ctx, r.first.id)
}

func (r *request) clear(ctx context.Context) error {
	if r.Request.Service == fsmpb.Service_CLEAR_CONNECTION && r.Request.First.GetDevice() == r.device {
		if supervises, err := r.leaveSupervision(ctx); supervises {
			return err
		}
	}
	switch {
	case r.meets && (r.Request.Service == fsmpb.Service_CLEAR_CALL || r.Request.First.GetDevice() == r.device):
		return r.user.EndConference(ctx)
	case r.first.state == xsi.CallAlerting && r.first.personality == xsi.Terminator:
		return r.user.Decline(ctx, r.first.id, xsi.DeclineBusy) // without it the phone would only stop ringing
	}
	return r.user.Release(ctx, r.first.id)
}

func (r *request) sendOn(ctx context.Context) error {
	return r.user.BlindTransfer(ctx, r.first.id, r.Request.Destination)
}

func (r *request) talkToSecond(ctx context.Context) error { return r.user.Talk(ctx, r.second.id) }

func (r *request) confer(ctx context.Context) error {
	grows := false
	r.InTurn(func() { grows = r.views.inConference(r.device, r.second) })
	switch {
	case r.meets:
		return r.user.AddToConference(ctx, r.second.id)
	case grows:
		return r.user.AddToConference(ctx, r.first.id)
	}
	return r.user.Confer(ctx, r.second.id, r.first.id)
}

// errNotHeld is why another call was neither begun nor taken up.
var errNotHeld = errors.New("the active call cannot be put on hold")

// aside puts a device's active call on hold before another one is begun or taken up:
// whether BroadWorks does that by itself its public facts don't say. If the other one is
// refused, the active call is taken back. If it isn't known what came of it, or its time is
// over, nothing more is done.
func (r *request) aside(ctx context.Context, other act) error {
	if own(r.first) != fsmpb.ConnectionState_CONNECTED {
		return other(r, ctx)
	}
	if err := r.hold(ctx); err != nil {
		return fmt.Errorf("%w: %w", errNotHeld, err)
	}
	if err := r.still(); err != nil {
		return err
	}
	err := other(r, ctx)
	if err != nil && xsi.NotObeyed(err) {
		if back := r.talk(xsi.Unthrottled(ctx)); back != nil {
			r.log.Warn("cannot retrieve a held call: it stays on hold", "device", r.device, "error", back)
		}
	}
	return err
}

// agentStates are BroadWorks' words for what is asked of an agent
// (RequestedAgentState, ECMA-323).
var agentStates = map[string]xsi.AgentState{
	"loggedOn": xsi.AgentSignIn, "loggedOff": xsi.AgentSignOut, "ready": xsi.AgentAvailable,
	"notReady": xsi.AgentUnavailable, "workingAfterCall": xsi.AgentWrapUp,
}

// forwardServices are the services by the forwardingTypes of ECMA-323; forwarding
// without a type is immediate.
var forwardServices = map[string]xsi.ServiceName{
	"":                 xsi.ServiceCallForwardingAlways,
	"forwardImmediate": xsi.ServiceCallForwardingAlways,
	"forwardBusy":      xsi.ServiceCallForwardingBusy,
	"forwardNoAns":     xsi.ServiceCallForwardingNoAnswer,
}

// feature finds out which setting of a user's services a request is. Both are nil if it
// is about no device's features.
func (r *request) feature() (a act, refusal *fsmpb.Outcome) {
	q := r.Request
	service := func(s xsi.Service) act {
		return func(r *request, ctx context.Context) error { return r.user.SetService(ctx, s) }
	}
	switch q.Service {
	case fsmpb.Service_SET_AGENT_STATE:
		state, ok := agentStates[q.Option]
		switch {
		case !ok:
			return nil, refuse("operation", "invalidAgentState")
		case q.Group != "" && !r.o.GenesysConnector && (q.AgentId == "" || q.AgentId == q.Device):
			return nil, refuse("operation", "invalidAgentGroup") // BroadWorks has one state for all queues
		}
		if a = r.hotDesk(state); a != nil {
			return a, nil
		}
		if q.AgentId != "" && q.AgentId != r.agentID(q.Device) {
			return nil, refuse("operation", "invalidAgentIdentifier") // an agent is the user
		}
		return func(r *request, ctx context.Context) error { return r.user.SetAgent(ctx, agentSetting(state, q)) }, nil
	case fsmpb.Service_SET_DO_NOT_DISTURB:
		return service(xsi.Service{Name: xsi.ServiceDoNotDisturb, Active: &q.On}), nil
	case fsmpb.Service_SET_FORWARDING:
		s := xsi.Service{Name: forwardServices[q.Option], Active: &q.On}
		if s.Name == "" {
			return nil, refuse("operation", "invalidForwardingType")
		}
		if q.On {
			s.ForwardTo = xsi.Address{URI: q.Destination} // empty: where it went before
		}
		return service(s), nil
	}
	return nil, nil
}
