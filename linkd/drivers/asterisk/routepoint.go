package asterisk

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// A route point is the context holdline-route of docs/deploy/asterisk/holdline.conf. It reports each
// step in a channel variable, so that the events and the channel list show the same.
const (
	routeContext   = "holdline-route"
	stateVariable  = "HOLDLINE_STATE"
	digitsVariable = "HOLDLINE_DIGITS"
)

// endings are the causes of a treatment's end, by the dialplan's word for it.
var endings = map[string]string{
	"SUCCESS": "endOfMessageDetected", "elapsed": "messageDurationExceeded", "stopped": "earlyStop",
	"OK": "dTMFDigitDetected", "TIMEOUT": "timeout",
}

// parseStep reads a value of stateVariable.
func parseStep(value string) (s callgraph.Step, ok bool) {
	f := strings.Split(strings.Clone(value), ",")
	if len(f) != 5 || callgraph.Address(f[1]) == "" || f[2] == "" {
		return s, false
	}
	s = callgraph.Step{State: f[0], Point: f[1], Visit: f[2], Detail: f[4]}
	if s.State == callgraph.StepWaiting && s.Detail != "" {
		s.Detail = cmp.Or(endings[s.Detail], "resourcesNotAvailable")
	}
	s.Seconds, _ = strconv.ParseFloat(f[3], 64) // if it is no number, the cluster's reply time applies
	return s, true
}
