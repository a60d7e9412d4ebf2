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

func callerVariables(name string) (string, bool) {
	value, isKnown := map[string]string{"blocked": "", "speaks": "de"}[name]
	return value, isKnown
}

func TestRuleThatMayTakeTheCallIsUnsafe(t *testing.T) {
	const blocked, unknown = `field="${blocked}" expression="true"`, `field="${a}" expression="true"`
	last := func(conditions string) string { return "<extension>" + conditions + "</extension>" }
	rule := func(attributes, step string) string {
		return `<extension continue="true">` + conditionXML(attributes, step) + "</extension>"
	}
	open, unsafe := Route{Rings: true, End: RouteOpen}, Route{End: RouteUnsafe}
	for name, x := range map[string]struct {
		rules string
		want  Route
	}{
		"variable excludes it":    {rule(blocked, "hangup"), open},
		"number excludes it":      {rule(`field="${destination_number}${speaks}" expression="520de"`, "hangup"), open},
		"variable selects it":     {rule(`field="${speaks}" expression="de"`, "hangup"), unsafe},
		"unknown variable":        {rule(unknown, "lua block.lua"), unsafe},
		"variable set on the way": {rule(unknown, "set blocked=true") + rule(blocked, "hangup"), unsafe},
		"function":                {rule(`field="${db(select/${speaks})}" expression="true"`, "hangup"), unsafe},
		"caller's number":         {rule(`field="caller_id_number" expression="^555"`, "hangup"), unsafe},
		"time":                    {rule(`wday="1"`, "hangup"), unsafe},
		"anti-action":             {last("<condition " + blocked + `><anti-action application="hangup"/></condition>`), unsafe},
		"ends the search":         {last(conditionXML(unknown, "log x")), unsafe},
		"ends the search early":   {last(conditionXML(unknown+` break="on-true"`) + conditionXML(blocked)), unsafe},
		"ends at the number":      {last(conditionXML(`wday="1"`) + conditionXML(`field="destination_number" expression="102" break="on-true"`) + conditionXML(blocked)), unsafe},
		"limit as text":           {`<extension continue="true"><condition wday="1"><action application="limit">hash a b 1</action></condition></extension>`, unsafe},
		"ends at a busy phone":    {rule(unknown, "set continue_on_fail=false"), unsafe},
		"limit":                   {rule(unknown, "limit hash in acme ${limit_max}"), unsafe},
		"counter":                 {rule(unknown, "limit hash in acme -1"), open},
		"keys":                    {rule(unknown, "bind_meta_app 1 b s x"), Route{Rings: true, End: RouteOpen, BindsKeys: true}},
	} {
		context := "<context>" + x.rules + last(conditionXML("", "bridge user/102")) + "</context>"
		if got := RouteOf(context, "102", callerVariables); got != x.want {
			t.Errorf("%s: %+v, want %+v", name, got, x.want)
		}
	}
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
		"phone":                {dn(rings), Route{Rings: true, End: RouteOpen}},
		"phone and mailbox":    {dn(continues, rings, "transfer *99$1 XML acme"), Route{Rings: true, End: RouteService}},
		"sample configuration": {dn(continues, rings, "answer", "bridge loopback/app=voicemail:default acme $1"), Route{Rings: true, End: RouteService}},
		"mailbox unless busy":  {dn(rings, "voicemail default acme $1"), Route{Rings: true, End: RouteUnsafe}},
		"some causes continue": {dn("set continue_on_fail=NO_ANSWER", rings), Route{End: RouteUnsafe}},
		"hang-up":              {dn(continues, rings, "hangup"), Route{Rings: true, End: RouteUnsafe}},
		"limit":                {dn("limit hash acme $1 1 !USER_BUSY", rings), Route{End: RouteUnsafe}},
		"forwarded":            {dn("transfer 0044 XML acme"), Route{End: RouteUnsafe}},
		"other context":        {dn("transfer *99102 XML beta"), Route{End: RouteUnsafe}},
		"loop":                 {dn("transfer 102"), Route{End: RouteUnsafe}},
		"phone and mobile":     {dn(rings + ",loopback/0044"), Route{End: RouteUnsafe}},
		"queue":                {dn("answer", "callcenter 102@acme", "hangup"), Route{End: RouteService}},
		"menu":                 {dn("answer", "ivr main"), Route{End: RouteAnswered}},
		"office hours":         {dn() + conditionXML(`wday="2-6"`, "callcenter 102@acme"), Route{End: RouteUnsafe}},
		"forwarding table":     {conditionXML(`field="${db(select/forward/${destination_number})}" expression="(.+)"`, "transfer $1"), Route{End: RouteUnsafe}},
		"selected by variable": {conditionXML(`field="${user_exists}" expression="true"`, rings), Route{End: RouteUnsafe}},
		"second dial":          {dn(continues, rings, "bridge user/103@acme"), Route{Rings: true, End: RouteUnsafe}},
		"enterprise dial":      {dn(rings + ":_:user/103@acme"), Route{End: RouteUnsafe}},
		"limit by variable":    {conditionXML(`field="${a}"`, "limit hash in acme 9 !USER_BUSY"), Route{End: RouteUnsafe}},
		"list of expressions":  {`<condition regex="any"><regex field="destination_number" expression="102"/></condition>` + conditionXML("", "hangup"), Route{End: RouteUnsafe}},
		"expression element":   {`<condition field="destination_number"><expression>600</expression></condition>` + conditionXML("", "callcenter q"), Route{}},
		"malformed":            {dn(rings) + "<", Route{}},
	} {
		context := `<context name="acme"><extension continue="true">` + conditionXML("", "export a=b") +
			"</extension><extension>" + conditionXML(`field="${blocked}" expression="true"`, "hangup") +
			"</extension><extension>" + conditionXML(`field="destination_number" expression="^\*99102$"`, "lua app.lua voicemail") +
			"</extension><extension>" + x.conditions + "</extension></context>"
		if got := RouteOf(context, "102", callerVariables); got != x.want {
			t.Errorf("%s: %+v, want %+v", name, got, x.want)
		}
	}
}

func TestUnreadablePatternIsUnsafeUnlessItExcludesTheNumber(t *testing.T) {
	for want, expressions := range map[RouteEnd][]string{
		RouteUnsafe:  {`^(?!100)1\d\d$`, `^${prefix}\d\d$`, `^1[${digits}]2$`, `^\d{${length}}$`, `^\d++$`, `/^102$/i`, `^9${a}|102`, `^\Q1${a}\E$`},
		RouteUnknown: {`^dnd\+${caller_id_number}$`, `^\Q${caller_id_number}\E$`, `^forward\+(\Q${caller_id_number}\E)(?:\/(\d+))?$`, `^((?!6000)60\d{2})$`},
	} {
		for _, expression := range expressions {
			rule := conditionXML(`field="destination_number" expression="`+expression+`"`, "bridge user/102", "hangup")
			if got := RouteOf("<context><extension>"+rule+"</extension></context>", "102", noVariables).End; got != want {
				t.Errorf("%s: %v, want %v", expression, got, want)
			}
		}
	}
}
