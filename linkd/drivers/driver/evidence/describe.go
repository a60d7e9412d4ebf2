package evidence

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// longNumber matches numbers that may be a caller's. Examples outlast an erasure, and go into support bundles.
var longNumber = regexp.MustCompile(`\d{5,}(\d\d)`)

// describe names the first difference between an event and its counterpart, which may be nil.
func describe(active, standby *fsmpb.Fact) string {
	event := strings.ToValidUTF8(fmt.Sprintf("%.64s at DN %.64s", Kind(active), Device(active)), "?")
	if standby == nil {
		return event + " never came"
	}
	theirs := fields(standby)
	for i, f := range fields(active) {
		if f.value != theirs[i].value {
			return fmt.Sprintf("%s: the %s is %s on the active link, and %s on the standby", event, f.name, quote(f.value), quote(theirs[i].value))
		}
	}
	return event + " has other details on the standby"
}

func quote(value string) string {
	return fmt.Sprintf("%.64q", longNumber.ReplaceAllString(value, "…$1"))
}

type field struct{ name, value string }

// fields lists the same names for every event.
func fields(f *fsmpb.Fact) []field {
	call, agent := f.GetCall(), f.GetAgent()
	return []field{
		{"event", Kind(f)},
		{"device", call.GetSubject().GetDevice() + agent.GetDevice()},
		{"calling party", call.GetCalling().GetId()},
		{"called party", call.GetCalled().GetId()},
		{"cause", call.GetCause() + agent.GetCause()},
		{"connection state", strings.ToLower(call.GetLocal().String())},
		{"agent ID", agent.GetAgentId()},
		{"ACD group", agent.GetGroup()},
		{"linkage ID", call.GetLinkage()},
		{"call ID", call.GetSubject().GetCall()},
	}
}

// Kind returns the name of an event.
func Kind(f *fsmpb.Fact) string {
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		return b.Call.Type.String()
	case *fsmpb.Fact_Agent:
		return b.Agent.Type.String()
	case *fsmpb.Fact_Feature:
		return b.Feature.Type.String()
	case *fsmpb.Fact_Other:
		return b.Other.Name
	}
	return "PRIVATE"
}
