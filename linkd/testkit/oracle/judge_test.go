package oracle

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// play runs a script on the monitor of device 100. Its steps are separated by commas:
//
//	> Event call [subject]   the switch sends it
//	< Event call [subject]   the client receives it
//	= Event call [subject]   both
//	lost, reconnect, restart, wait
func play(script string, f Fidelity, waived []promise.Check) string {
	began := time.Now()
	j, connection := NewJudge([]string{"100"}, f), 1
	j.Begin([]string{"100"})
	for step := range strings.SplitSeq(script, ", ") {
		time.Sleep(time.Millisecond)
		words := append(strings.Fields(step), "100")
		switch words[0] {
		case "lost":
			j.MessagesLost(connection)
		case "reconnect":
			connection++
		case "restart":
			j.Restarted()
		case "wait":
			time.Sleep(time.Minute)
		default:
			body := "<" + words[1] + "Event/>"
			if len(words) > 3 {
				body = fmt.Sprintf("<%sEvent><c><callID>%s</callID><deviceID>%s</deviceID></c></%[1]sEvent>", words[1], words[2], words[3])
			}
			if words[0] != "<" {
				j.Sent("100", []byte(body))
			}
			if words[0] != ">" {
				j.Received("100", connection, []byte(body))
			}
		}
	}
	gaps := Gaps{{From: began, To: time.Now(), Devices: []string{"100"}}}
	return strings.Join(j.Review(waiving(waived...), gaps).Problems, "\n")
}

func waiving(checks ...promise.Check) *promise.Terms {
	var all []promise.Allowance
	for _, c := range checks {
		all = append(all, promise.Allowance{Check: c})
	}
	return promise.NewTerms(promise.Needs{}, all...)
}

func TestJudge(t *testing.T) {
	const talking = "= Delivered 1, = Established 1, "
	loss := []promise.Check{promise.NoLoss}
	lossAnd := func(c promise.Check) []promise.Check { return []promise.Check{promise.NoLoss, c} }
	for name, c := range map[string]struct {
		script string
		waived []promise.Check
		want   string
	}{
		"complete":                  {talking + "= AgentBusy", nil, ""},
		"replay":                    {talking + "reconnect, < Established 1, = Held 1", nil, ""},
		"interrupted replay":        {talking + "reconnect, < Delivered 1, reconnect, < Delivered 1, < Established 1", nil, ""},
		"a cycle is no replay":      {talking + "= Held 1, = Retrieved 1, reconnect, = Held 1, = Retrieved 1", nil, ""},
		"old replay":                {"= Delivered 1, wait, = Established 1, reconnect, < Delivered 1, < Established 1", loss, "duplicated"},
		"duplicate":                 {talking + "< Established 1, lost", loss, "illegal"},
		"silent loss":               {talking + "> Held 1, > Retrieved 1", loss, "without messagesLost"},
		"reported loss":             {talking + "> Held 1, > Retrieved 1, lost", loss, ""},
		"forbidden loss":            {talking + "> Held 1, > Retrieved 1, lost", nil, "were lost"},
		"needless report":           {talking + "lost", nil, "under the promise"},
		"loss after the report":     {talking + "lost, > Held 1, > Retrieved 1", loss, "lost after"},
		"repair after the report":   {talking + "restart, < AgentLoggedOff, lost, < ConnectionCleared 1", loss, "repair went on"},
		"repaired restart":          {talking + "restart, < AgentLoggedOff, < ConnectionCleared 1, lost", loss, ""},
		"event before its repair":   {"> Delivered 1, = Established 1, lost", loss, "illegal"},
		"restated":                  {"> Delivered 1, > Established 1, < Established 1, lost", lossAnd(promise.LegalOnConnecting), ""},
		"illegal after restating":   {"> Delivered 1, lost, = AgentBusy, = Established 1, lost", lossAnd(promise.LegalOnConnecting), "illegal"},
		"end of an unknown call":    {"> Delivered 1, = ConnectionCleared 1, lost", lossAnd(promise.LegalEnd), ""},
		"strict end of such a call": {"> Delivered 1, = ConnectionCleared 1, lost", loss, "never saw"},
		"second end":                {talking + "= ConnectionCleared 1, < ConnectionCleared 1, lost", loss, "had ended"},
		"stuck call":                {talking + "> ConnectionCleared 1, lost", loss, "stuck"},
		"stale agent":               {"> AgentNotReady, lost", loss, "agent NotReady"},
		"agent without a logon":     {"= AgentLoggedOff, > AgentLoggedOn, = AgentReady, lost", loss, "illegal"},
		"two calls under one ID": {
			"= Delivered 1, = Held 1 +15550001, > ConnectionCleared 1, > Delivered 2, > Retrieved 2 +15550002, < Retrieved 1 +15550002, lost", loss, "two calls",
		},
		"live call cleared": {"= Delivered 1, = Held 1 +15550001, < ConnectionCleared 1, < Delivered 2, lost", loss, "continues"},
	} {
		for _, f := range []Fidelity{Modelled, Relayed} {
			synctest.Test(t, func(t *testing.T) {
				if got := play(c.script, f, c.waived); !strings.Contains(got, c.want) || c.want == "" && got != "" {
					t.Errorf("%s, fidelity %d: problems %q, want %q", name, f, got, c.want)
				}
			})
		}
	}
}

func TestLikeEventsOfTwoCallsChangePlacesOnlyByAnException(t *testing.T) {
	const script = "= Delivered 1, = Established 1, = Delivered 2, > ConnectionCleared 2, = ConnectionCleared 1, < ConnectionCleared 2"
	synctest.Test(t, func(t *testing.T) {
		if got := play(script, Modelled, nil); !strings.Contains(got, "two calls") {
			t.Errorf("in strict order: problems %q, want two calls under one ID", got)
		}
		if got := play(script, Modelled, []promise.Check{promise.InOrder}); got != "" {
			t.Errorf("in any order: problems %q, want none", got)
		}
	})
}

// The client's ID 8 is the switch's call 2, as the external party's event shows.
func TestOnlyARepairSwapsSimultaneousCalls(t *testing.T) {
	const (
		swapped = "< Failed 8, < Failed 7, "
		party   = "> ConnectionCleared 2 +15550002, < ConnectionCleared 8 +15550002"
	)
	for name, c := range map[string]struct{ script, want string }{
		"failed calls":  {"> Failed 1, > Failed 2, " + swapped + "lost, " + party, ""},
		"queued calls":  {"> Queued 1, > Queued 2, < Queued 8, < Queued 7, lost, " + party, ""},
		"no repair":     {"> Failed 1, > Failed 2, " + swapped + party, "two calls"},
		"after it":      {"lost, > Failed 1, > Failed 2, " + swapped + party, "two calls"},
		"one at a time": {"> Failed 1, > ConnectionCleared 1, > Failed 2, < Failed 8, < ConnectionCleared 8, < Failed 8, lost", "two calls"},
		"a third call":  {"> Delivered 3, < Delivered 8, > Failed 1, > Failed 2, " + swapped + "lost", "two calls"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := play(c.script, Modelled, []promise.Check{promise.NoLoss, promise.KeepsID})
			if !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("%s: problems %q, want %q", name, got, c.want)
			}
		})
	}
}

func TestLostEventNeedsAGapOfItsOwnDevice(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	gaps := Gaps{{From: at(10), To: at(20), Devices: []string{"100"}}, {From: at(30), To: at(40), Devices: []string{"101"}}}
	late := promise.NewTerms(promise.Needs{}, promise.Allowance{Check: promise.GapStartsInTime, Slack: 2 * time.Second})
	for name, c := range map[string]struct {
		sent   int64
		terms  *promise.Terms
		listed bool
	}{
		"in its gap":              {15, nil, true},
		"in another device's gap": {35, late, false},
		"just before":             {9, nil, false},
		"within the slack":        {9, late, true},
		"beyond the slack":        {7, late, false},
		"just after":              {21, late, false},
	} {
		if got := gaps.List("100", at(c.sent), c.terms); got != c.listed {
			t.Errorf("%s: listed is %t", name, got)
		}
	}
}
