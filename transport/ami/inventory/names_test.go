package inventory

import (
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestDisplayNameIsTheCallerIDNameOrElseAStaticMembersName(t *testing.T) {
	row := func(pairs ...string) *ami.Message {
		m := new(ami.Message)
		for i := 0; i < len(pairs); i += 2 {
			m.Headers = append(m.Headers, ami.Header{Key: pairs[i], Value: pairs[i+1]})
		}
		return m
	}
	for _, c := range []struct{ callerID, member, membership, want string }{
		{`"Ada \"A\" <L>" <1001>`, "Bob", "static", `Ada "A" <L>`},
		{"Zoë", "Bob", "static", "Zoë"},
		{"<unknown>", "Bob", "static", "Bob"},
		{`"device" <1001>`, "Bob", "realtime", "Bob"},
		{"+4930111", "Bob", "dynamic", ""},
		{`"1001" <1001>`, "PJSIP/desk", "static", ""},
	} {
		rows := Lists{
			row("Event", "ExtensionStatus", "Exten", "1001", "Hint", "PJSIP/desk"),
			row("Event", "QueueMember", "Name", c.member, "Membership", c.membership, "Location", "PJSIP/desk", "StateInterface", "PJSIP/desk"),
			row("Event", callerIDRow, "Device", "PJSIP/desk", "CallerID", c.callerID),
		}
		if got := rows.Devices()[0].DisplayName; got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
