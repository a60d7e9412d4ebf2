package broadworks

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// refuse is the outcome of a request that is refused.
func refuse(category, value string) *fsmpb.Outcome {
	return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: category, Value: value}
}

// explained adds the cause and the remedy to a refusal whose error does not show them.
func explained(refusal *fsmpb.Outcome, reason string) *fsmpb.Outcome {
	refusal.Reason = reason
	return refusal
}

// rejection is the error of an action that has changed nothing at the switch. It has either the
// request's outcome, or the reason why the request may no longer be sent.
type rejection struct {
	outcome *fsmpb.Outcome
	err     error
}

func (e *rejection) Error() string { return fmt.Sprint("not sent: ", e.outcome.GetValue(), e.err) }

func reject(category, value string) error { return &rejection{outcome: refuse(category, value)} }

// hadNoEffect reports whether a step that has failed surely changed nothing at the switch.
func hadNoEffect(err error) bool {
	_, isRejection := errors.AsType[*rejection](err)
	return isRejection || xsi.NotObeyed(err)
}

// refusal translates the server's refusal into a CSTAErrorCode (ECMA-323).
func (r *request) refusal(err error) (category, value string) {
	status, _ := errors.AsType[*xsi.StatusError](err)
	switch {
	case status.Is(xsi.ErrOverload):
		return "systemResourceAvailibility", "resourceBusy"
	case status.Status == http.StatusUnauthorized:
		return "systemResourceAvailibility", "resourceOutOfService"
	case status.Status == http.StatusNotFound && r.Params.Service == fsmpb.Service_MAKE_CALL:
		return "operation", "invalidCallingDeviceID"
	case status.Status == http.StatusNotFound && r.Params.SwitchRoute != "":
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
	if is, ok := refusals[r.Params.Service]; ok {
		return is[0], is[1]
	}
	return "stateIncompatibility", "invalidObjectState"
}

// refusals has the category and value of each service's unspecific refusal.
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

// lost reports whether a refused request is about a call from before a failover, and then requests its snapshot.
func (r *request) lost(conns ...*fsmpb.SwitchConn) (lost bool) {
	r.conn.WithEventLock(func() {
		for _, x := range conns {
			if x != nil && r.views.NoteRefusal(x, r.Params.Service) {
				lost = true
				r.emit(driver.ResyncFact(x.Device, "the server refused a request on a call from before a failover"))
			}
		}
	})
	return lost
}
