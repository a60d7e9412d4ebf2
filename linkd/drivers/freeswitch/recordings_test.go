package freeswitch

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

const (
	inbound  = "delivered 1/101, established 1/101, "
	consults = inbound + "held 1/101, originated 2/101, delivered 2/102, "
	queued   = "queued 1/600, delivered 1/101, "

	targetEnds = "cleared 1/102, cleared 1/5559001"
)

// flows has the events of each recording.
var flows = map[string]string{
	"agent-states": "agent_logged_on 101, agent_ready 101, agent_not_ready 101, agent_ready 101, agent_logged_off 101",
	"click-to-call": inbound + "delivered 1/102, established 1/102, held 1/101, retrieved 1/101, transferred 1/101, " +
		"delivered 1/103, established 1/103, cleared 1/103, cleared 1/102",
	"conference-room":           inbound + "originated 2/102, conferenced 1/101, cleared 1/101, cleared 1/5559001, cleared 1/102",
	"consult-caller-leaves":     consults + "established 2/102, cleared 1/5559001, cleared 1/101, cleared 2/101, cleared 2/102",
	"consult-conference":        consults + "established 2/102, conferenced 1/101, cleared 1/101, cleared 1/5559001, cleared 1/102",
	"consult-reconnect":         consults + "established 2/102, cleared 2/102, cleared 2/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"consult-reconnect-ringing": consults + "cleared 2/102, cleared 2/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"consult-target-leaves":     consults + "established 2/102, cleared 2/102, cleared 2/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"consult-target-rejects":    consults + "failed 2/102, cleared 2/101, cleared 2/102, retrieved 1/101, cleared 1/101, cleared 1/5559001",
	"consult-transfer":          consults + "established 2/102, transferred 1/101, cleared 1/5559001, cleared 1/102",
	"consult-transfer-ringing":  consults + "cleared 1/101, cleared 2/101, cleared 1/5559001, cleared 2/102",
	"transfer-while-ringing":    consults + "transferred 1/101, established 1/102, cleared 1/5559001, cleared 1/102",
	"consultation-by-program":   consults + "established 2/102, transferred 1/101, cleared 1/5559001, cleared 1/102",
	"crash-and-recover": inbound + "originated 2/102, delivered 2/103, established 2/103, held 2/102, delivered 3/104, " +
		"retrieved 2/102, cleared 1/5559001, cleared 2/102, cleared 1/101, cleared 2/103",
	"events-change-places": inbound + "held 1/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"inbound-hold":         inbound + "held 1/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"not-answered": "originated 1/101, delivered 1/102, failed 1/102, cleared 1/101, cleared 1/102, " +
		"originated 2/101, delivered 2/102, cleared 2/101, cleared 2/102, originated 3/101, failed 3/105, cleared 3/101, cleared 3/105, " +
		"originated 4/101, failed 4/444, cleared 4/101, cleared 4/444",
	"outbound-early-media": "originated 1/101, delivered 1/5559002, established 1/5559002, cleared 1/101, cleared 1/5559002",
	"park":                 inbound + "transferred 1/101, originated 2/102, cleared 2/102, delivered 1/102, established 1/102, cleared 1/102, cleared 1/5559001",
	"pickup":               "delivered 1/101, originated 2/102, cleared 2/102, diverted 1/101, delivered 1/102, established 1/102, cleared 1/102, cleared 1/5559001",
	"queue-abandon":        queued + "cleared 1/5559001, cleared 1/600, cleared 1/101, queued 2/602, diverted 2/602, cleared 2/5559001",
	"queue-answer": "queued 1/600, agent_ready 101, delivered 1/101, established 1/101, agent_busy 101, diverted 1/600, " +
		"cleared 1/5559001, cleared 1/101, agent_working_after_call 101, agent_ready 101",
	"queue-second-agent": queued + "diverted 1/101, delivered 1/102, established 1/102, agent_busy 102, diverted 1/600, cleared 1/102, cleared 1/5559001, agent_ready 102",
	"registrations":      "back_in_service 105, out_of_service 105",
	"ring-group":         "delivered 1/101, delivered 1/102, cleared 1/101, established 1/102, cleared 1/5559001, cleared 1/102",
	"transfer-attended":  consults + "established 2/102, held 2/101, transferred 1/101, cleared 1/5559001, cleared 1/102",
	"transfer-blind":     inbound + "held 1/101, transferred 1/101, delivered 1/102, established 1/102, cleared 1/5559001, cleared 1/102",
	"two-tenants":        "",

	"direct/attended-billed": inbound + "held 1/101, originated 2/101, delivered 2/5559002, established 2/5559002, transferred 1/101, " +
		"cleared 1/5559002, cleared 1/5559001",
	"direct/attended-leaves":  consults + "established 2/102, transferred 1/101, " + targetEnds,
	"direct/attended-ringing": consults + "transferred 1/101, established 1/102, " + targetEnds,
	"direct/attended-to-queue": inbound + "held 1/101, originated 2/101, queued 2/600, delivered 2/102, established 2/102, agent_busy 102, " +
		"diverted 2/600, transferred 1/101, " + targetEnds + ", agent_ready 102",
	"direct/cancelled-consultation": consults + "established 2/102, cleared 2/102, cleared 2/101, retrieved 1/101, cleared 1/5559001, cleared 1/101",
	"direct/conference-ends":        consults + "established 2/102, conferenced 1/101, cleared 1/101, " + targetEnds,
	"direct/deflect":                "delivered 1/101, diverted 1/101, delivered 1/103, established 1/103, cleared 1/103, cleared 1/5559001",
	"direct/outbound-is-transferred": "originated 1/101, delivered 1/5559002, established 1/5559002, transferred 1/101, " +
		"delivered 1/103, established 1/103, cleared 1/103, cleared 1/5559002",
	"direct/phone-forwards": inbound + "transferred 1/101, delivered 1/102, diverted 1/102, delivered 1/102, diverted 1/102, " +
		"delivered 1/5559002, established 1/5559002, cleared 1/5559002, cleared 1/5559001",
	"direct/rejected": inbound + "transferred 1/101, delivered 1/103, failed 1/103, diverted 1/103, " + inbound + "cleared 1/101, cleared 1/5559001",
	"direct/standby-to-mailbox": "originated 1/101, established 1/699, queued 2/600, cleared 1/101, cleared 1/699, delivered 2/101, agent_busy 101, " +
		"established 2/101, diverted 2/600, transferred 2/101, agent_ready 101, call_information 2/5559001, cleared 2/5559001",
	"direct/to-group":   inbound + "transferred 1/101, delivered 1/102, established 1/102, " + targetEnds,
	"direct/to-mailbox": inbound + "transferred 1/101, call_information 1/5559001, cleared 1/5559001",
	"direct/to-phone":   inbound + "transferred 1/101, delivered 1/102, established 1/102, " + targetEnds,
	"direct/to-queue": inbound + "transferred 1/101, queued 1/600, delivered 1/102, established 1/102, agent_busy 102, diverted 1/600, " +
		"cleared 1/102, agent_ready 102, cleared 1/5559001",

	"steered/alternate":        consults + "established 2/102, held 2/101, retrieved 1/101, transferred 1/101, cleared 1/102, cleared 1/5559001",
	"steered/blind-wrong":      inbound + "transferred 1/101, delivered 1/101, established 1/101, cleared 1/101, cleared 1/5559001",
	"steered/blind-abandons":   inbound + "transferred 1/101, queued 1/600, cleared 1/5559001, cleared 1/600",
	"steered/caller-leaves":    consults + "established 2/102, cleared 1/5559001, cleared 1/101, cleared 2/101, cleared 2/102",
	"steered/conference":       consults + "established 2/102, conferenced 1/101, cleared 1/101, cleared 1/102, cleared 1/5559001",
	"steered/consult-wrong":    inbound + "held 1/101, originated 2/101, failed 2/1022, cleared 2/101, cleared 2/1022, retrieved 1/101, cleared 1/101, cleared 1/5559001",
	"steered/deflect":          "delivered 1/101, diverted 1/101, delivered 1/102, established 1/102, cleared 1/102, cleared 1/5559001",
	"steered/from-hold":        consults + "established 2/102, cleared 2/102, cleared 2/101, retrieved 1/101, cleared 1/101, cleared 1/5559001",
	"steered/lines-conference": consults + "established 2/102, conferenced 1/101, cleared 1/101, cleared 1/102, cleared 1/5559001",
	"steered/lines-transfer":   consults + "established 2/102, transferred 1/101, cleared 1/102, cleared 1/5559001",
	"steered/transfer-ringing": consults + "transferred 1/101, established 1/102, cleared 1/102, cleared 1/5559001",
	"steered/transfer-rejected": inbound + "held 1/101, originated 2/101, delivered 2/111, transferred 1/101, failed 1/111, diverted 1/111, " +
		"delivered 1/101, established 1/101, cleared 1/101, cleared 1/5559001",
}

func eachRecording(t *testing.T, test func(t *testing.T, name string, r recording)) {
	eachOf(t, flows, test)
}

func eachOf(t *testing.T, some map[string]string, test func(t *testing.T, name string, r recording)) {
	for _, name := range slices.Sorted(maps.Keys(some)) {
		t.Run(name, func(t *testing.T) { test(t, name, load(t, name)) })
	}
}

// run plays a recording to an active link, which it opens again after a restart, and returns the state.
func run(t *testing.T, r recording, atMark func(p *pbx, c *Conn, mark string)) *cluster {
	p, k := newPBX(t, r), newCluster()
	c := p.connect(k)
	k.lead(c)
	for _, item := range r.Stream {
		if mark := p.play(r, item); c.Err() != nil {
			c = p.connect(k)
			k.lead(c)
		} else if want, ok := r.Calls[mark]; ok {
			if got := calls(c); got != canonical(want) {
				t.Errorf("at mark %s the calls are %q, want %q", mark, got, canonical(want))
			}
			atMark(p, c, mark)
		}
	}
	time.Sleep(3 * time.Second)
	c.WithEventLock(func() {
		if len(c.Model.Channels)+len(c.Model.Calls)+len(c.Model.Bridges) > 0 {
			t.Errorf("left over: %v", c.Model.Notes())
		}
	})
	return k
}

func TestRecordingsGiveTheirEvents(t *testing.T) {
	eachRecording(t, func(t *testing.T, name string, r recording) {
		synctest.Test(t, func(t *testing.T) {
			delete(r.Answers, "end") // a deleted agent has its own test
			if got := run(t, r, func(*pbx, *Conn, string) {}).events(); got != flows[name] {
				t.Errorf("%s\ngot  %s\nwant %s", r.About, got, flows[name])
			}
		})
	})
}

func TestCallersHangupMayOvertakeTheRefusal(t *testing.T) {
	r, swapped := load(t, "not-answered"), 0
	for i := 0; i+1 < len(r.Stream); i++ {
		if header(r.Stream[i], "Event-Name") == "CHANNEL_HANGUP" && header(r.Stream[i], "Hangup-Cause") == "USER_BUSY" {
			next := i + 1 + slices.IndexFunc(r.Stream[i+1:], func(item string) bool { return header(item, "Event-Name") == "CHANNEL_HANGUP" })
			r.Stream[i], r.Stream[next] = r.Stream[next], r.Stream[i]
			i, swapped = next, swapped+1
		}
	}
	synctest.Test(t, func(t *testing.T) {
		if got := run(t, r, func(*pbx, *Conn, string) {}).events(); got != flows["not-answered"] || swapped == 0 {
			t.Errorf("with %d swaps: %s", swapped, got)
		}
	})
}

// The recordings lack the variable that FreeSWITCH sets on the second channel.
func TestHangupMayOvertakeItsCause(t *testing.T) {
	for name, cause := range map[string]string{"inbound-hold": "NORMAL_CLEARING", "outbound-early-media": "NORMAL_CLEARING", "not-answered": "ORIGINATOR_CANCEL"} {
		r := load(t, name)
		hangsUp := func(item string) bool {
			return header(item, "Event-Name") == "CHANNEL_HANGUP" && header(item, "Hangup-Cause") == cause
		}
		first := slices.IndexFunc(r.Stream, hangsUp)
		second := first + 1 + slices.IndexFunc(r.Stream[first+1:], hangsUp)
		r.Stream[first], r.Stream[second] = r.Stream[second]+"\nvariable_last_bridge_hangup_cause: "+cause, r.Stream[first]
		synctest.Test(t, func(t *testing.T) {
			if got := run(t, r, func(*pbx, *Conn, string) {}).events(); got != flows[name] {
				t.Errorf("%s\ngot  %s\nwant %s", name, got, flows[name])
			}
		})
	}
}

// A resync must not report a gap, and a node without a checkpoint must find the same calls.
func TestDumpsAgreeWithEvents(t *testing.T) {
	eachRecording(t, func(t *testing.T, _ string, r recording) {
		synctest.Test(t, func(t *testing.T) {
			k := run(t, r, func(p *pbx, c *Conn, mark string) {
				other := p.connect(newCluster())
				if got, want := calls(other), calls(c); got != want {
					t.Errorf("at mark %s the dumps give %q, want %q", mark, got, want)
				}
				other.Close()
				c.WithEventLock(func() { c.Look(func(error) {}) })
				time.Sleep(2 * eventLag)
			})
			if events := k.events(); strings.Contains(events, "gap") {
				t.Error(events)
			}
		})
	})
}

// With several event threads, any event can be overtaken by those of the next moments.
func TestDelayedEventLeavesTheSameCalls(t *testing.T) {
	eachOf(t, short.FirstNamed(flows), func(t *testing.T, _ string, r recording) {
		for i, item := range r.Stream {
			for to := i + 1; to < min(i+6, len(r.Stream)) && header(item, "Event-Name") != "" && header(r.Stream[to], "Event-Name") != ""; to++ {
				if to != i+1 && to != i+5 && to != i+2 {
					continue
				}
				moved := r
				moved.Stream = slices.Insert(slices.Delete(slices.Clone(r.Stream), i, i+1), to, item)
				if synctest.Test(t, func(t *testing.T) { run(t, moved, func(*pbx, *Conn, string) {}) }); t.Failed() {
					t.Fatalf("with %s %s behind %s", header(item, "Event-Name"), header(item, "Event-Sequence"), header(r.Stream[to], "Event-Sequence"))
				}
			}
		}
	})
}

// The leader is cut off before any event, and a standby that connected just before takes over some events
// later. It continues by position, so numbers that step back lose nothing.
func TestFailoverChangesNoEvent(t *testing.T) {
	eachOf(t, short.FirstNamed(flows), func(t *testing.T, name string, r recording) {
		if name == "crash-and-recover" {
			return // no connection survives it
		}
		delete(r.Answers, "end")
		for cut := range r.Stream {
			synctest.Test(t, func(t *testing.T) {
				p, k := newPBX(t, r), newCluster()
				leader := k.lead(p.connect(k))
				var standby *Conn
				for i, item := range r.Stream {
					if i == cut || i == 0 && (strings.Contains(flows[name], "agent_") || name == "registrations") { // between marks, their lists are outdated
						if standby == nil {
							standby = p.connect(k)
						}
						synctest.Wait()
						locked(k, func() bool { leader.cut = i == cut; return true })
					}
					if p.play(r, item); i == min(cut+4, len(r.Stream)-1) {
						if !standby.Overlapped() {
							t.Errorf("cut off at item %d: the standby has no proof", cut)
						}
						k.lead(standby)
					}
				}
				if time.Sleep(3 * time.Second); k.events() != flows[name] {
					t.Errorf("cut off at item %d:\ngot  %s\nwant %s", cut, k.events(), flows[name])
				}
			})
			if t.Failed() {
				return
			}
		}
	})
}
