package forecast

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// unsupported has the services that reach the Raft log, but that a protocol's driver always rejects.
var unsupported = map[string][]string{
	"broadworks": {"Escape"},
	"asterisk":   {"Escape", "SetDoNotDisturb", "SetForwarding"},
	"freeswitch": {
		"Escape", "SetDoNotDisturb", "SetForwarding", "SingleStepConferenceCall", "RouteRegister",
		"PlayMessage", "RecordMessage", "Suspend", "Resume", "Stop",
	},
}

// needsNotify has those that Asterisk's driver rejects without the setting notify.
var needsNotify = []string{"AnswerCall", "HoldCall", "RetrieveCall"}

// Rejection returns the error for a request that only the trial has rejected so far, or "". r may be nil.
func Rejection(v *fsm.State, name, service string, r *fsmpb.Request) string {
	sw, _ := v.Switch(name)
	switch {
	case slices.Contains(unsupported[sw.GetProtocol()], service):
		return "serviceNotSupported"
	case sw.GetProtocol() == "asterisk" && slices.Contains(needsNotify, service) && !notifies(sw):
		return "serviceNotSupported"
	case proto.Size(r.GetData()) > int(v.Settings().CallDataBytes):
		return "valueOutOfRange"
	}
	return ""
}

func notifies(sw *fsm.Switch) bool {
	return slices.ContainsFunc(sw.Settings, func(o *fsmpb.Option) bool { return o.Name == "ami_notify" && o.Value == "true" })
}
