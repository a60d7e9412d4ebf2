package oracle

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAllowedDifferencesPass(t *testing.T) {
	message := func(name, call, rest string) string {
		return fmt.Sprintf(`<%s xmlns="http://www.ecma-international.org/standards/ecma-323/csta/ed4"><monitorCrossRefID>%s</monitorCrossRefID><callID>%[2]s</callID>%s</%[1]s>`, name, call, rest)
	}
	const extra = `<x a="1">y</x><digitGeneratedList>12</digitGeneratedList><stamp>1</stamp>`
	sent := []string{message("A", "s1", extra), message("B", "s1", ""), message("B", "s1", ""), message("C", "s2", "")}
	a, b, c := message("A", "7", extra), message("B", "7", ""), message("C", "8", "")
	changed := func(from, to string) string { return strings.Replace(a, from, to, 1) }
	const reconnect, wait = "reconnect", "wait"
	for name, test := range map[string]struct {
		received []string
		problem  string
	}{
		"equal":           {[]string{a, b, b, c}, ""},
		"other stamp":     {[]string{changed("<stamp>1", "<stamp>2"), b, b, c}, ""},
		"no secret":       {[]string{changed(">12<", "><"), b, b, c}, ""},
		"replay":          {[]string{a, b, reconnect, a, b, b, c}, ""},
		"old replay":      {[]string{a, wait, b, reconnect, a, b, b, c}, "duplicated"},
		"wrong secret":    {[]string{changed(">12<", ">13<"), b, b, c}, "altered"},
		"attribute":       {[]string{changed(` a="1"`, ""), b, b, c}, "altered"},
		"namespace":       {[]string{changed("<x ", `<x xmlns="urn:x" `), b, b, c}, "altered"},
		"duplicate":       {[]string{a, b, b, b, c}, "duplicated"},
		"merged":          {[]string{a, b, c}, "lost"},
		"last one lost":   {[]string{a, b, b}, "not arrived"},
		"two IDs":         {[]string{a, b, message("B", "9", ""), c}, "has the IDs"},
		"ID of two calls": {[]string{a, b, b, message("C", "7", "")}, "stands for"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := &Oracle{Replay: 5 * time.Second}
				receive := o.Client("client", []string{"100"})
				o.Check(time.Now())
				for _, e := range sent {
					o.Sent("100", []byte(e))
				}
				connection := 1
				for _, e := range test.received {
					switch time.Sleep(time.Millisecond); e {
					case reconnect:
						connection++
					case wait:
						time.Sleep(time.Minute)
					default:
						receive("100", connection, []byte(e))
					}
				}
				got := strings.Join(o.Check(time.Now()).Problems, "\n")
				if !strings.Contains(got, test.problem) || test.problem == "" && got != "" {
					t.Errorf("problems %q, want %q", got, test.problem)
				}
			})
		})
	}
}
