package asterisk

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

func TestDisabledEventsAreReported(t *testing.T) {
	for disabled, want := range map[string]string{
		"Newchannel": "Newchannel", "Newstate": "Newstate", "DialBegin": "DialBegin", "BridgeLeave": "BridgeLeave", "Hangup": "Hangup",
		"Newchannel Newstate DialBegin DialState DialEnd BridgeEnter BridgeLeave Hold Unhold HangupRequest SoftHangupRequest Hangup": "Newchannel",
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newConsole(t)
			events, _, _ := recorded(t, "call-hold")
			k.play(slices.DeleteFunc(slices.Clone(events), func(m *ami.Message) bool { return slices.Contains(strings.Fields(disabled), m.Event()) })...)
			time.Sleep(2 * evidenceSpan)
			if got := k.conn.Info().Warning; !strings.Contains(got, "sends no "+want+" events") || !strings.Contains(got, "disabledevents") {
				t.Errorf("without %s: %q", disabled, got)
			}
			events, _, _ = recorded(t, "conference-three-way")
			k.play(events...)
			time.Sleep(2 * evidenceSpan)
			if got := k.conn.Info().Warning; got != "" {
				t.Errorf("with %s again: %q", disabled, got)
			}
		})
	}
}

func TestCompleteStreamsMissNoEvents(t *testing.T) {
	files, _ := filepath.Glob(recordings + "*.txt")
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		events, _, _ := recorded(t, name)
		p, e := loadModel(before(t), everybody, nobody), new(missingEvents)
		for _, m := range events {
			e.check(m.Time())
			if report := e.report.Load(); report != nil {
				t.Fatalf("%s, at %v: %s", name, m.Headers, *report)
			}
			e.event(p, m, m.Time())
			p.Take(m)
		}
	}
}
