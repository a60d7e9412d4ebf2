package eslface_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/transport/switchsim"
)

// The files in testdata are recordings of FreeSWITCH 1.11.1, one event a line: the channel, numbered in
// the order of creation, the event, and the headers that describe the call. Numbers and domains are the
// simulator's, and applications that do not move a call are left out.

const (
	inbound = "inbound +19005550100 1900, answer 1900, "
	attXfer = inbound + "sendmsg #1\ncall-command: execute\nexecute-app-name: att_xfer\nexecute-app-arg: {domain_name=pbx.example}loopback/1901/pbx.example, answer 1901, "
	ready   = "agent 1900 loggedOn, agent 1900 ready, "
	hangUp  = "clear +19005550100"
)

// scripts have the moves and commands of each recording.
var scripts = map[string]string{
	"inbound-hold":         inbound + "hold 1900, retrieve 1900, " + hangUp,
	"outbound-early-media": "dial 1900 +19005550100, answer +19005550100, clear 1900",
	"transfer-blind":       inbound + "transferto 1900 1901, answer 1901, " + hangUp,
	"transfer-attended":    inbound + "consult 1900 1901, answer 1901, transfer 1900, " + hangUp,
	"transfer-ringing":     inbound + "consult 1900 1901, transfer 1900, answer 1901, " + hangUp,
	"queue-answer":         ready + "inbound +19005550100 7000, answer 1900, " + hangUp,
	"queue-abandon":        ready + "inbound +19005550100 7000, " + hangUp,
	"att_xfer-transfer":    attXfer + "api uuid_kill #1, " + hangUp,
	"att_xfer-conference":  attXfer + "api uuid_recv_dtmf #1 0",
}

// play returns the events of a script, with each channel's number for its ID.
func play(t *testing.T, seed uint64, script string) (events []event) {
	var o switchsim.Options
	o.Seed, o.Agents, o.Queues = seed, 1, 1
	p := start(t, o)
	p.do("agent 1000 loggedOff")
	c := p.connect("auth secret", subscription)
	for step := range strings.SplitSeq(script, ", ") {
		if strings.Contains(step, "#1") {
			c.ask(strings.Replace(step, "#1", created(c.all())[1], 1))
		} else {
			p.do(step)
		}
	}
	var names []string
	for i, id := range created(c.all()) {
		names = append(names, id, fmt.Sprint("#", i))
	}
	for _, e := range c.events {
		if e["Application"] != "endless_playback" {
			events = append(events, parse(strings.NewReplacer(names...).Replace(e[""])))
		}
	}
	return events
}

// difference compares one channel's events with its recorded lines.
func difference(lines []string, events []event) string {
	for i, line := range lines {
		if i == len(events) {
			return "missing " + line
		}
		f := strings.Fields(line)
		got := f[0] + " " + events[i].kind()
		for _, header := range f[2:] {
			name, _, _ := strings.Cut(header, "=")
			got += " " + name + "=" + events[i][name]
		}
		if got != line {
			return fmt.Sprintf("event %d\n got %s\nwant %s", i, got, line)
		}
	}
	if len(events) > len(lines) {
		return "surplus " + events[len(lines)].kind()
	}
	return ""
}

// Some events come in either order, so one of several seeds must reproduce each recorded channel.
func TestEventsAreAsRecorded(t *testing.T) {
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/" + name + ".txt")
			if err != nil {
				t.Fatal(err)
			}
			recorded := map[string][]string{}
			for line := range strings.Lines(string(text)) {
				recorded[line[:2]] = append(recorded[line[:2]], strings.TrimSpace(line))
			}
			differences := map[string][]string{}
			for seed := uint64(0); seed < 32 && len(recorded) > 0; seed++ {
				var events []event
				synctest.Test(t, func(t *testing.T) { events = play(t, seed, script) })
				for id, lines := range recorded {
					d := difference(lines, slices.DeleteFunc(slices.Clone(events), func(e event) bool { return e["Unique-ID"] != id }))
					if differences[id] = append(differences[id], d); d == "" {
						delete(recorded, id)
					}
				}
			}
			for id := range recorded {
				t.Errorf("channel %s: %s", id, strings.Join(slices.Compact(slices.Sorted(slices.Values(differences[id]))), "\n"))
			}
		})
	}
}
