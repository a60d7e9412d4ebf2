package freeswitch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// tenants opens a link for acme and for beta on one node.
func (p *pbx) tenants() (acme, beta *Conn, clusters [2]*cluster) {
	shared, conns := new(sync.Map), [2]*Conn{}
	for i, domain := range []string{"acme.test", "beta.test"} {
		clusters[i] = newCluster()
		l := p.link(clusters[i], domain)
		l.Shared = shared
		conns[i] = p.open(l)
	}
	return conns[0], conns[1], clusters
}

func TestTenantsShareOneConnectionAndNoCall(t *testing.T) {
	r := load(t, "two-tenants")
	synctest.Test(t, func(t *testing.T) {
		p := newPBX(t, r)
		acme, beta, k := p.tenants()
		k[0].lead(acme)
		k[1].lead(beta)
		rest := p.playUntil(r, "talking")
		if calls(acme) != "" || calls(beta) != "101=connected 102=connected" || p.dials != 1 {
			t.Errorf("acme has %q and beta %q, on %d connections", calls(acme), calls(beta), p.dials)
		}
		for _, f := range k[0].facts {
			if f.GetCall() != nil || f.GetAgent() != nil || len(f.Notes) > 1 {
				t.Errorf("acme has committed %v", f)
			}
		}
		acme.Close()
		if p.playUntil(rest, "from-outside"); calls(beta) != "101=connected" {
			t.Errorf("without acme, beta has %q", calls(beta))
		}
		beta.Close()
		if synctest.Wait(); len(p.peers) != 0 {
			t.Error("the connection outlives its last link")
		}
	})
}

func TestHeartbeatsWriteNothingToTheRaftLog(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		time.Sleep(2 * listLag)
		facts := func() []*fsmpb.Fact { return d.k.facts }
		before := locked(d.k, facts)
		time.Sleep(2 * membersEvery)
		if after := locked(d.k, facts); len(after) != len(before) {
			t.Errorf("committed %v", after[len(before):])
		}
	})
}

func TestStuckRaftLogClosesOnlyItsLink(t *testing.T) {
	r := load(t, "inbound-hold")
	synctest.Test(t, func(t *testing.T) {
		p := newPBX(t, r)
		acme, beta, k := p.tenants()
		stuck := k[0].lead(acme)
		stuck.gate = make(chan struct{})
		defer close(stuck.gate)
		p.playUntil(r, "ringing")
		for range maxInbox {
			p.send("Event-Name: CHANNEL_PROGRESS\nUnique-ID: other")
		}
		if time.Sleep(time.Minute); !errors.Is(acme.Err(), driver.ErrStalled) || beta.Err() != nil {
			t.Errorf("the stuck link has the error %v, and the other one %v", acme.Err(), beta.Err())
		}
	})
}

func TestFindingsNameTheirRemedy(t *testing.T) {
	r := load(t, "inbound-hold")
	synctest.Test(t, func(t *testing.T) {
		p := newPBX(t, r)
		l := p.link(newCluster(), "acme.test")
		if advice := p.open(l).Advice(); advice != nil {
			t.Errorf("with mod_callcenter: %v", advice)
		}
		p.answers["callcenter_config queue list"] = "-ERR callcenter_config Command not found!"
		if advice := p.open(l).Advice(); len(advice) != 1 || !strings.Contains(advice[0].Remedy, "load mod_callcenter") {
			t.Errorf("without mod_callcenter: %v", advice)
		}
		l.Password = func() (string, error) { return "wrong", nil }
		if _, err := open(t.Context(), l); !errors.Is(err, driver.ErrDenied) || !strings.Contains(err.Error(), "password_file") {
			t.Errorf("with a wrong password: %v", err)
		}
		p.greeting = frame("text/rude-rejection", "Access Denied, go away.\n")
		if _, err := open(t.Context(), l); !strings.Contains(fmt.Sprint(err), "apply-inbound-acl") {
			t.Errorf("outside the ACL: %v", err)
		}
	})
}

func TestCallsAwaitRecoveryUntilLingerEnds(t *testing.T) {
	atMark(t, "crash-and-recover", "restarted", func(d *desk) {
		c := d.connect(d.k)
		d.k.lead(c)
		c.WithEventLock(func() { c.Look(func(error) {}) })
		if time.Sleep(25 * time.Second); calls(c) != "101=connected; 102=hold 103=connected" || strings.Contains(d.k.events(), "gap") {
			t.Errorf("before the recovery: %q after %s", calls(c), d.k.events())
		}
		if time.Sleep(10 * time.Second); calls(c) != "" || strings.Count(d.k.events(), "cleared") != 4 {
			t.Errorf("without a recovery: %q after %s", calls(c), d.k.events())
		}
		for _, f := range locked(d.k, func() []*fsmpb.Fact { return d.k.facts }) {
			if e := f.GetCall(); e.GetType() == fsmpb.EventType_CONNECTION_CLEARED && !e.Course.GetUnseen() {
				t.Errorf("passes for a hang-up: %v", e)
			}
		}
	})
}

// A node may connect only after sofia recover, and then finds the calls in the dumps.
func TestRecoveredCallsKeepTheirIDs(t *testing.T) {
	atMark(t, "crash-and-recover", "recovered", func(d *desk) {
		c := d.connect(d.k)
		if d.k.lead(c); calls(c) != "101=connected; 102=connected 103=connected" {
			t.Errorf("the calls are %q", calls(c))
		}
		if d.playUntil(d.rest, "end"); !strings.HasSuffix(d.k.events(), "cleared 1/5559001, cleared 2/102, cleared 1/101, cleared 2/103") {
			t.Error(d.k.events())
		}
	})
}

func TestResyncTrustsDumpsOverTheList(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		resync := func() {
			d.c.WithEventLock(func() { d.c.Look(func(error) {}) })
			time.Sleep(time.Second)
		}
		listed := d.answers["show channels as json"]
		d.answers["show channels as json"] = `{"row_count":0}`
		if resync(); calls(d.c) != "101=connected" || strings.Contains(d.k.events(), "gap") {
			t.Errorf("with a list that lags: %q after %s", calls(d.c), d.k.events())
		}
		d.answers["show channels as json"] = listed
		d.play(d.rest, "Mark: without dumps")
		if resync(); calls(d.c) != "" || !strings.HasSuffix(d.k.events(), "gap") {
			t.Errorf("with dead rows: %q after %s", calls(d.c), d.k.events())
		}
	})
}

func TestDeletedAgentIsLoggedOff(t *testing.T) {
	atMark(t, "agent-states", "end", func(d *desk) {
		if time.Sleep(membersEvery); !strings.HasSuffix(d.k.events(), "agent_logged_off 102") {
			t.Error(d.k.events())
		}
	})
}

// callEvents plays a recording with more headers in the events that contain a text, and returns the call events.
func callEvents(t *testing.T, name, where, headers string) (events []*fsmpb.CallEvent) {
	atMark(t, name, "start", func(d *desk) {
		for i, item := range d.rest.Stream {
			if strings.Contains(item, where) {
				d.rest.Stream[i] += "\n" + headers
			}
		}
		d.playUntil(d.rest, "end")
		for _, f := range d.k.facts {
			if e := f.GetCall(); e.GetType() != fsmpb.EventType_CALL_CLEARED && e != nil {
				events = append(events, e)
			}
		}
	})
	return events
}

func TestWithheldNumberIsMarkedFromTheFirstEvent(t *testing.T) {
	events := callEvents(t, "inbound-hold", "Caller-Caller-ID-Number: 5559001", "Caller-Privacy-Hide-Number: true")
	for _, e := range events[:len(events)-2] { // then it has left
		if fmt.Sprint(e.Withheld) != "[5559001]" || strings.Contains(e.String(), "Example") {
			t.Errorf("%v", e)
		}
	}
}

func TestCallerCannotPassForAPhone(t *testing.T) {
	events := callEvents(t, "inbound-hold", "Call-Direction: inbound", "Caller-Orig-Caller-ID-Number: 102\nChannel-Presence-ID: 102@acme.test\nvariable_user_name: 102")
	if got := events[0].Calling.Id; got != external {
		t.Errorf("the caller is %s", got)
	}
}

func TestAnotherTenantsPhoneIsExternal(t *testing.T) {
	events := callEvents(t, "inbound-hold", "Call-Direction: inbound", "variable_sip_authorized: true\nvariable_user_name: 102\nvariable_requested_domain_name: beta.test")
	if got := events[0].Calling.Id; got != "102@beta.test" {
		t.Errorf("the caller is %s", got)
	}
}

func TestQueueWithoutADomainNeedsAnACD(t *testing.T) {
	tenant := newTenant(newCluster(), &Settings{Domain: "acme.test", Context: "acme.test"})
	for name, want := range map[string]bool{"600": true, "101": false, "700": false, "700@acme.test": true, "600@beta.test": false} {
		if _, own := tenant.queue(name); own != want {
			t.Errorf("queue %s is the tenant's: %t", name, own)
		}
	}
}

func TestAgentChangeDuringTheFirstListsKeepsTheProof(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		d.delay = 10 * time.Millisecond
		go func() {
			for range 50 {
				time.Sleep(d.delay)
				d.mu.Lock()
				d.fire(d.stamp("Event-Name: CUSTOM\nEvent-Subclass: callcenter::info\nCC-Action: agent-contact-change\nCC-Agent: a1\nCC-Agent-Contact: user/105@acme.test\n", 0))
				d.mu.Unlock()
			}
		}()
		standby := d.connect(d.k)
		if time.Sleep(time.Minute); !standby.Overlapped() {
			t.Error("the standby has no proof")
		}
	})
}

func TestEachLineOfAPhoneHoldsItsOwnCall(t *testing.T) {
	atMark(t, "inbound-hold", "start", func(d *desk) {
		caller := func(n string) string {
			return "Unique-ID: caller" + n + "\nChannel-Name: sofia/external/x\nCall-Direction: inbound\nCaller-Context: acme.test\nCaller-Caller-ID-Number: 555900" + n
		}
		phone := func(id, user, by string) string {
			return "Unique-ID: " + id + "\nChannel-Name: sofia/internal/x\nCall-Direction: outbound\nChannel-Presence-ID: " + user + "@acme.test\nvariable_originator: " + by
		}
		const create, answer = "Event-Name: CHANNEL_CREATE\n", "Event-Name: CHANNEL_ANSWER\nAnswer-State: answered\n"
		for _, n := range []string{"2", "3"} {
			line, consulted := phone("line"+n, "101", "caller"+n), phone("consulted"+n, "10"+n, "line"+n)
			d.send(create+caller(n), create+line, answer+line, answer+caller(n), "Event-Name: CHANNEL_EXECUTE\nApplication: att_xfer\n"+line, create+consulted, answer+consulted)
		}
		hangUp := "Event-Name: CHANNEL_HANGUP\nAnswer-State: hangup\n"
		d.send(hangUp+caller("2"), hangUp+phone("line2", "101", "caller2"), hangUp+phone("consulted2", "102", "line2"))
		if got, want := calls(d.c), canonical([]string{"101=hold", "101=connected 103=connected"}); got != want {
			t.Errorf("the calls are %q, want %q", got, want)
		}
	})
}

func TestDialplanVariableIsAttached(t *testing.T) {
	events := callEvents(t, "inbound-hold", "Call-Direction: inbound", "variable_ticket: a%2Cb\nvariable_other: secret")
	if text := fmt.Sprint(events); !strings.Contains(text, `"a,b"`) || strings.Contains(text, "secret") {
		t.Error(text)
	}
}

func TestVariablesThatControlTheServerAreRejected(t *testing.T) {
	for name, allowed := range map[string]bool{"ticket": true, "api_key": true, "execute_on_answer": false, "API_hangup_hook": false, "toll_allow": false, "holdline_to": false} {
		if _, err := (&Settings{Variables: setting.List(name)}).Check(); (err == nil) != allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestListsMayTakeLongerThanTheConnectTimeout(t *testing.T) {
	r := load(t, "inbound-hold")
	synctest.Test(t, func(t *testing.T) {
		p := newPBX(t, r)
		p.playUntil(r, "talking")
		p.delay = 400 * time.Millisecond
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		c, err := open(ctx, p.link(newCluster(), "acme.test"))
		if err != nil {
			t.Fatal(err)
		}
		if got := calls(c.(*Conn)); got != "101=connected" || ctx.Err() == nil {
			t.Errorf("the calls are %q", got)
		}
		c.Close()
		time.Sleep(time.Minute) // the server works through its commands
	})
}

func TestNewLinkFindsThePartiesThatTheChannelListLacks(t *testing.T) {
	for name, c := range map[string]struct{ recording, mark, want string }{
		"in a room":   {"conference-room", "three", "101=connected 102=connected"},
		"in a bridge": {"inbound-hold", "talking", "101=connected"},
	} {
		t.Run(name, func(t *testing.T) {
			r := load(t, c.recording)
			synctest.Test(t, func(t *testing.T) {
				const command = "show channels as json"
				p := newPBX(t, r)
				p.playUntil(r, c.mark)
				var list struct{ Rows []map[string]string }
				if err := json.Unmarshal([]byte(p.answers[command]), &list); err != nil {
					t.Fatal(err)
				}
				p.answers[command] = fmt.Sprintf(`{"row_count":1,"rows":[{"uuid":%q}]}`, list.Rows[0]["uuid"])
				if got := calls(p.connect(newCluster())); got != c.want {
					t.Errorf("with only the oldest channel in the list, the link has %q, want %q", got, c.want)
				}
			})
		})
	}
}
