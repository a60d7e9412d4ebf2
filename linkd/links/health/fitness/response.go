package fitness

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Response is what has become of one device's monitor.
type Response int

// The responses.
const (
	NoResponse Response = iota
	Started
	Stopped   // by this node
	Ended     // by the switch
	Ignored   // the MonitorStart is overdue
	Occupied  // the device has all the monitors that it may have
	Limited   // by a licence, or by another limit of the switch
	Forbidden // the link lacks the right
	BadDevice // the error names the device: it is unknown or out of service
	Refused   // for any other reason
)

// Classify returns the response that a fact reports. Error values are those of ECMA-269 12.2.12.
func Classify(m *fsmpb.UpstreamMonitor) Response {
	switch {
	case m.Up:
		return Started
	case m.Ended:
		return Ended
	case m.Unanswered:
		return Ignored
	case m.Category == "":
		return Stopped
	case m.Value == "objectMonitorLimitExceeded":
		return Occupied
	case strings.HasSuffix(m.Value, "LimitExceeded"), m.Category == "subscribedResourceAvailability", m.Category == "performanceManagement":
		return Limited
	case m.Category == "security", m.Value == "securityViolation", strings.HasPrefix(m.Value, "privilegeViolation"):
		return Forbidden
	case strings.Contains(strings.ToLower(m.Value), "device"), strings.Contains(strings.ToLower(m.Value), "object"):
		return BadDevice
	}
	return Refused
}

// Accuses reports whether a link that has lost its switch could give this response.
func (r Response) Accuses() bool { return r == Refused || r == BadDevice || r == Ignored }
