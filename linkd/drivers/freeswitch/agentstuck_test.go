package freeswitch

import (
	"testing"
	"time"
)

func TestReadyFreesAStuckAgentOrIsRefused(t *testing.T) {
	for _, test := range []struct{ old, new, want string }{
		{stateWaiting, stateWaiting, "DONE"},
		{stateWaiting, stateReceiving, "state Waiting DONE"},
		{stateWaiting, "Reserved", "state Waiting DONE"},
		{stateWaiting, stateInCall, "state Waiting DONE"},
		{"|Ready|", "|Standby|", "tier 600 Ready; tier 601 Ready DONE"},
		{"|Ready|", "|No Answer|", "DONE"},
		{"|callback|", "|uuid-standby|", "REFUSED invalidDeviceState"},
		{"|0\n", "|1\n", "REFUSED invalidObjectState"}, // external_calls_count
	} {
		onShift(t, load(t, "agents/shared-database"), func(s *shift) {
			s.editLists(test.old, test.new)
			if got := s.request("ready"); got != test.want {
				t.Errorf("with %q: got %q, want %q", test.new, got, test.want)
			}
		})
	}
}

func TestReadyLeavesAnOfferWhoseChannelIsLate(t *testing.T) {
	onShift(t, load(t, "agents/shared-database"), func(s *shift) {
		s.advanceTo("back")
		s.editLists(stateWaiting, stateReceiving)
		time.AfterFunc(stuckWait/2, func() { s.advanceTo("ringing") })
		if got := s.request("ready"); got != "DONE" {
			t.Errorf("got %q, want no command", got)
		}
	})
}

func TestOfferWithoutAChannelIsStuckAfterTheDialLimit(t *testing.T) {
	onShift(t, load(t, "agents/shared-database"), func(s *shift) {
		for header(s.rest.Stream[0], "CC-Action") != "agent-offering" {
			s.step()
		}
		s.step()
		for _, want := range []string{"DONE", "tier 600 Ready; tier 601 Ready; state Waiting DONE"} {
			if got := s.request("ready"); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			time.Sleep(dialLimit)
		}
	})
}

func TestRequestLeavesACallOnEitherServer(t *testing.T) {
	for _, test := range []struct {
		marks        []string
		option, want string
	}{
		{[]string{"ringing"}, "ready", "DONE"},
		{[]string{"ringing"}, "workingAfterCall", "REFUSED invalidDeviceState"},
		{[]string{"ringing", "talking"}, "ready", "ready_time 0; status 'Available' DONE"},
		{[]string{"ringing", "talking"}, "workingAfterCall", "ready_time 2147483647; status 'Available' DONE"},
	} {
		onPair(t, func(p pair) {
			p.advanceTo("break", "back")
			p.advanceTo(test.marks...)
			if east, west := p.east.request(test.option), p.west.request(test.option); east != test.want || west != test.want {
				t.Errorf("%s after %s: got %q and %q, want %q", test.option, test.marks, east, west, test.want)
			}
		})
	}
}

func TestRequestFreesTheAgentOfADeadServer(t *testing.T) {
	for option, state := range map[string]string{"ready": stateWaiting, "workingAfterCall": stateIdle} {
		onPair(t, func(p pair) {
			p.advanceTo("break", "back", "ringing", "talking", "free", "again", "dead")
			p.east.c.Close()
			if got, want := p.west.request(option), "tier 600 Ready; tier 601 Ready; state "+state+" DONE"; got != want {
				t.Errorf("%s: got %q, want %q", option, got, want)
			}
		})
	}
}

func TestSilentServerMayHaveTheAgentsCall(t *testing.T) {
	onPair(t, func(p pair) {
		p.west.editLists(stateWaiting, stateInCall)
		p.east.mu.Lock()
		clear(p.east.peers)
		p.east.mu.Unlock()
		if got, want := p.west.request("ready"), "REFUSED invalidObjectState"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestLogOnLeavesTheCallFromBeforeTheLogOff(t *testing.T) {
	onShift(t, load(t, "agents/shared-database"), func(s *shift) {
		s.advanceTo("talking")
		s.editLists(available, loggedOut)
		s.c.WithEventLock(s.c.LookAtMembers)
		if got, want := s.request("loggedOn"), "status 'Available'; ready_time 0; status 'Available' DONE"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestReconnectingServerMayHaveTheAgentsCall(t *testing.T) {
	for reconnects, want := range map[bool]string{false: "state Waiting DONE", true: "REFUSED invalidObjectState"} {
		onPair(t, func(p pair) {
			p.west.k.reachable = []string{p.east.c.o.Name}
			p.west.editLists(stateWaiting, stateInCall)
			if reconnects {
				p.east.c.Close()
			}
			if got := p.west.request("ready"); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestChannelQueriesAcceptAnIDThatIsNoName(t *testing.T) {
	const id = "a=b@host:5060"
	atMark(t, "inbound-hold", "start", func(d *desk) {
		d.c.WithEventLock(func() {
			d.answers["uuid_exists "+id] = "true"
			d.answers["uuid_getvar "+id+" sip_call_id"] = "dialog"
		})
		if offHook, err := d.c.isOffHook(d.c.Context(), &agent{channel: id}); !offHook {
			t.Errorf("the agent is on hook: %v", err)
		}
		if got := (socket{d.c}).ReadCallID(id); got != "dialog" {
			t.Errorf("Call-ID %q", got)
		}
	})
}
