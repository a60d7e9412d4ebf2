package esl

import (
	"fmt"
	"strings"
	"testing"
)

func conditionXML(attributes string, steps ...string) string {
	text := "<condition " + attributes + ">"
	for _, step := range steps {
		application, data, _ := strings.Cut(step, " ")
		text += fmt.Sprintf("<action application=%q data=%q/>", application, data)
	}
	return text + "</condition>"
}

func TestRouteShowsWhereAnUnansweredCallEnds(t *testing.T) {
	const continues, rings = "set continue_on_fail=true", "bridge user/$1@acme"
	dn := func(steps ...string) string {
		return conditionXML(`field="destination_number" expression="^(102)$"`, steps...)
	}
	for name, x := range map[string]struct {
		conditions string
		want       Route
	}{
		"phone":                {dn(rings), Route{true, RouteOpen}},
		"phone and mailbox":    {dn(continues, rings, "transfer *99$1 XML acme"), Route{true, RouteService}},
		"sample configuration": {dn(continues, rings, "answer", "bridge loopback/app=voicemail:default acme $1"), Route{true, RouteService}},
		"mailbox unless busy":  {dn(rings, "voicemail default acme $1"), Route{true, RouteUnsafe}},
		"some causes continue": {dn("set continue_on_fail=NO_ANSWER", rings), Route{false, RouteUnsafe}},
		"hang-up":              {dn(continues, rings, "hangup"), Route{true, RouteUnsafe}},
		"limit":                {dn("limit hash acme $1 1 !USER_BUSY", rings), Route{false, RouteUnsafe}},
		"forwarded":            {dn("transfer 0044 XML acme"), Route{false, RouteUnsafe}},
		"other context":        {dn("transfer *99102 XML beta"), Route{false, RouteUnsafe}},
		"loop":                 {dn("transfer 102"), Route{false, RouteUnsafe}},
		"phone and mobile":     {dn(rings + ",loopback/0044"), Route{false, RouteUnsafe}},
		"queue":                {dn("answer", "callcenter 102@acme", "hangup"), Route{false, RouteService}},
		"menu":                 {dn("answer", "ivr main"), Route{false, RouteAnswered}},
		"office hours":         {dn() + conditionXML(`wday="2-6"`, "callcenter 102@acme"), Route{false, RouteUnsafe}},
		"forwarding table":     {conditionXML(`field="${db(select/forward/${destination_number})}" expression="(.+)"`, "transfer $1"), Route{false, RouteUnsafe}},
		"selected by variable": {conditionXML(`field="${user_exists}" expression="true"`, rings), Route{}},
		"malformed":            {dn(rings) + "<", Route{}},
	} {
		context := `<context name="acme"><extension continue="true">` + conditionXML("", "export a=b") +
			"</extension><extension>" + conditionXML(`field="${blocked}" expression="true"`, "hangup") +
			"</extension><extension>" + conditionXML(`field="destination_number" expression="^\*99102$"`, "lua app.lua voicemail") +
			"</extension><extension>" + x.conditions + "</extension></context>"
		if got := RouteOf(context, "102"); got != x.want {
			t.Errorf("%s: %+v, want %+v", name, got, x.want)
		}
	}
}
