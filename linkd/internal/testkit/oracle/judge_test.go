package oracle

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// play runs a script on the monitor of device 100. Its steps are separated by commas:
//
//	> Event call [subject]   the switch sends it
//	< Event call [subject]   the client receives it
//	= Event call [subject]   both
//	lost, reconnect, restart, wait
func play(script string, f Fidelity, p Promise) string {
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
	p.Replay = time.Second
	return strings.Join(j.Check(p).Problems, "\n")
}

func TestJudge(t *testing.T) {
	const talking = "= Delivered 1, = Established 1, "
	for name, c := range map[string]struct {
		script  string
		promise Promise
		want    string
	}{
		"complete":                {talking + "= AgentBusy", Promise{NoLoss: true, NoNotice: true}, ""},
		"replay":                  {talking + "reconnect, < Established 1, = Held 1", Promise{NoLoss: true}, ""},
		"interrupted replay":      {talking + "reconnect, < Delivered 1, reconnect, < Delivered 1, < Established 1", Promise{NoLoss: true}, ""},
		"a cycle is no replay":    {talking + "= Held 1, = Retrieved 1, reconnect, = Held 1, = Retrieved 1", Promise{NoLoss: true}, ""},
		"old replay":              {"= Delivered 1, wait, = Established 1, reconnect, < Delivered 1, < Established 1", Promise{}, "illegal"},
		"duplicate":               {talking + "< Established 1, lost", Promise{}, "illegal"},
		"silent loss":             {talking + "> Held 1, > Retrieved 1", Promise{}, "without messagesLost"},
		"reported loss":           {talking + "> Held 1, > Retrieved 1, lost", Promise{}, ""},
		"forbidden loss":          {talking + "> Held 1, > Retrieved 1, lost", Promise{NoLoss: true}, "were lost"},
		"needless report":         {talking + "lost", Promise{NoNotice: true}, "needless"},
		"loss after the report":   {talking + "lost, > Held 1, > Retrieved 1", Promise{}, "lost after"},
		"repair after the report": {talking + "restart, < AgentLoggedOff, lost, < ConnectionCleared 1", Promise{}, "repair went on"},
		"repaired restart":        {talking + "restart, < AgentLoggedOff, < ConnectionCleared 1, lost", Promise{KeepsCalls: true}, ""},
		"event before its repair": {"> Delivered 1, = Established 1, lost", Promise{}, "illegal"},
		"restated":                {"> Delivered 1, > Established 1, < Established 1, lost", Promise{Restates: true}, ""},
		"illegal after restating": {"> Delivered 1, lost, = AgentBusy, = Established 1, lost", Promise{Restates: true}, "illegal"},
		"end of an unknown call":  {"> Delivered 1, = ConnectionCleared 1, lost", Promise{}, ""},
		"second end":              {talking + "= ConnectionCleared 1, < ConnectionCleared 1, lost", Promise{}, "had ended"},
		"stuck call":              {talking + "> ConnectionCleared 1, lost", Promise{}, "stuck"},
		"stale agent":             {"> AgentNotReady, lost", Promise{}, "agent NotReady"},
		"agent without a logon":   {"= AgentLoggedOff, > AgentLoggedOn, = AgentReady, lost", Promise{}, "illegal"},
		"two calls under one ID": {
			"= Delivered 1, = Held 1 +15550001, > ConnectionCleared 1, > Delivered 2, > Retrieved 2 +15550002, < Retrieved 1 +15550002, lost", Promise{}, "two calls",
		},
		"live call cleared": {"= Delivered 1, = Held 1 +15550001, < ConnectionCleared 1, < Delivered 2, lost", Promise{KeepsCalls: true}, "continues"},
	} {
		for _, f := range []Fidelity{Modelled, Relayed} {
			synctest.Test(t, func(t *testing.T) {
				if got := play(c.script, f, c.promise); !strings.Contains(got, c.want) || c.want == "" && got != "" {
					t.Errorf("%s, fidelity %d: problems %q, want %q", name, f, got, c.want)
				}
			})
		}
	}
}
