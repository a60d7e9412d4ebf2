package asterisk

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/ami"
)

// The refusals that several services share.
var (
	errNoConnection = softswitch.ErrNoConnection
	errDestination  = softswitch.ErrDestination
	errWrongState   = softswitch.ErrWrongState
	errNoDialplan   = softswitch.ErrNotSupported.Because("Asterisk's dialplan lacks Holdline's contexts: add #include holdline.conf to extensions.conf")
	errNoNotify     = softswitch.ErrNotSupported.Because("Asterisk cannot answer, hold or retrieve for a phone: use the phone's keys, or set notify = true if it obeys a NOTIFY")
)

// refusedWith translates Asterisk's refusal of an action. Its messages are fixed texts.
func (r *request) refusedWith(err error) *softswitch.Refusal {
	message := strings.TrimPrefix(err.Error(), ami.ErrRefused.Error()+": ")
	reason := fmt.Sprintf("Asterisk responded %.100q", message)
	switch {
	case shuttingDown(err): // a route's selection is then repeated
		return softswitch.Refused("systemResourceAvailibility", "resourceOutOfService", reason)
	case strings.Contains(message, "Permission denied"):
		return softswitch.Refused("operation", "securityViolation", reason+": add the action's class to the user's write in manager.conf")
	case strings.Contains(message, "unknown command"):
		return softswitch.ErrNotSupported.Because(reason + ": load the action's module")
	case strings.Contains(message, "feature code"):
		reason += ": set atxfer in the [featuremap] of features.conf"
	}
	switch r.Params.Service {
	case fsmpb.Service_MAKE_CALL, fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER:
		return errDestination.Because(reason)
	case fsmpb.Service_CONSULTATION_CALL:
		return softswitch.ErrIncompatible.Because(reason)
	case fsmpb.Service_SET_AGENT_STATE:
		return softswitch.Refused("operation", "invalidAgentState", reason)
	}
	return errNoConnection.Because(reason)
}
