package freeswitch

import (
	"maps"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

const locateContext = "xml_locate dialplan context name acme.test"

// ask starts a request of 101, and returns its commands unfolded.
func (d *desk) ask(service fsmpb.Service, to string) string {
	return unfold(d.start(d.order("101", &fsmpb.Request{Service: service, Destination: to})), "")
}

// addToDump adds lines to the dumps of a device's channels.
func (d *desk) addToDump(device, lines string) {
	d.c.WithEventLock(func() {
		for id, c := range d.c.Model.Channels {
			if c.Device == device {
				d.answers["uuid_dump "+id] = strings.TrimSpace(d.answers["uuid_dump "+id]) + "\n" + lines + "\n"
			}
		}
	})
}

// unreadableDialplan returns the responses of a server whose dialplan a trusted script generates.
func unreadableDialplan() map[string]string {
	return map[string]string{locateContext: "can't find anything", "user_data 102@acme.test attr id": "102", "global_getvar " + trustsDialplan: "true"}
}

func TestTransferUsesALoopbackOnlyWhereItsRouteNeedsOne(t *testing.T) {
	type answers = map[string]string
	script := unreadableDialplan()
	forwarded := unreadableDialplan()
	forwarded["user_data 102@acme.test var forward_busy_enabled"] = "true"
	limited := func(limit, usage string) answers {
		all := unreadableDialplan()
		all["user_data 102@acme.test var limit_max"] = limit
		all["limit_usage hash acme.test 102"] = usage
		return all
	}
	hangsUpIf := func(name, expression string) answers {
		return answers{locateContext: `<context><extension><condition field="${` + name + `}" expression="` + expression + `"><action application="hangup"/></condition></extension>` +
			`<extension><condition><action application="callcenter"/></condition></extension></context>`}
	}
	keys := answers{locateContext: `<context><extension><condition><action application="bind_meta_app"/><action application="callcenter"/></condition></extension></context>`}
	for name, x := range map[string]struct {
		to      string
		answers answers
		want    string // precedes the number
	}{
		"phone with a mailbox":    {"102", nil, "execute_extension:"},
		"phone without one":       {"103", nil, "execute_extension:"},
		"queue":                   {"600", nil, "transfer:"},
		"mailbox":                 {"*99102", nil, "transfer:"},
		"extension that hangs up": {"111", nil, "loopback/"},
		"group":                   {"700", nil, "loopback/"},
		"external number":         {"5559002", nil, "loopback/"},
		"forwarded user":          {"102", forwarded, "loopback/"},
		"untrusted script":        {"600", answers{locateContext: "can't find anything"}, "loopback/"},
		"a script's user":         {"102", script, "execute_extension:"},
		"a script's queue":        {"600", script, "execute_extension:"},
		"a script's mailbox":      {"*99102", script, "execute_extension:"},
		"a script's other DN":     {"103", script, "loopback/"},
		"user below its limit":    {"102", limited("5", "3"), "execute_extension:"},
		"user near its limit":     {"102", limited("5", "4"), "loopback/"},
		"user with a rate limit":  {"102", limited("5/60", "0"), "loopback/"},
		"unknown usage":           {"102", limited("5", "-ERR"), "loopback/"},
		"DN with keys":            {"600", keys, "transfer:"},
		"other queue with keys":   {"609", keys, "loopback/"},
		"rule for other callers":  {"600", hangsUpIf("paid", "no"), "transfer:"},
		"rule for this caller":    {"600", hangsUpIf("paid", "^$"), "loopback/"},
		"rule for transfers":      {"600", hangsUpIf("rdnis", "101"), "loopback/"},
	} {
		atMark(t, "direct/to-phone", "talking", func(d *desk) {
			d.c.WithEventLock(func() { maps.Copy(d.answers, x.answers) })
			_, steps, _ := strings.Cut(d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, x.to), "uuid_transfer(<5559001>")
			if !strings.Contains(steps, x.want+x.to) {
				t.Errorf("%s: no %s%s in %s", name, x.want, x.to, steps)
			}
			if strings.Contains(steps, bowOutHook) != (name == "extension that hangs up" || name == "group") {
				t.Errorf("%s: only the loopback of a route that was read may leave: %s", name, steps)
			}
		})
	}
}

func TestLoopbackStaysWithItsLimitAndKeys(t *testing.T) {
	for application, leaves := range map[string]bool{"log": true, "limit": false, "bind_meta_app": false, "bind_digit_action": false, "lua": false} {
		atMark(t, "direct/to-phone", "talking", func(d *desk) {
			d.c.WithEventLock(func() {
				d.answers[locateContext] = `<context><extension><condition><action application="` + application + `"/>` +
					`<action application="bridge" data="user/102"/></condition></extension></context>`
			})
			if sent := d.ask(fsmpb.Service_CONSULTATION_CALL, "102"); strings.Contains(sent, bowOutHook) != leaves {
				t.Errorf("after %s: %s", application, sent)
			}
		})
	}
}

func TestCallerReturnsUnlessAMailboxHasItsMessage(t *testing.T) {
	atMark(t, "direct/to-phone", "talking", func(d *desk) {
		_, rest, _ := strings.Cut(d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "102"), "execute_extension:102")
		if strings.Contains(rest, mailboxAction) || !strings.Contains(rest, messageLength+")}s != _undef_s") || !strings.Contains(rest, "transfer:101 ") {
			t.Errorf("after the extension: %s", rest)
		}
	})
}

func TestLoopbackHasThePhonesGatewayUntilTheAnswer(t *testing.T) {
	for _, service := range []fsmpb.Service{fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_CONSULTATION_CALL} {
		atMark(t, "direct/to-phone", "talking", func(d *desk) {
			d.c.WithEventLock(func() { d.answers["user_data 101@acme.test var default_gateway"] = "carrier" })
			d.addToDump("5559001", "variable_default_gateway: other")
			sent := d.ask(service, "5559002")
			_, unset, _ := strings.Cut(sent, "execute_on_answer_rights=")
			if !strings.Contains(sent, "default_gateway=carrier") || !strings.Contains(unset, " default_gateway") || strings.Contains(sent, "direction,default_gateway") {
				t.Errorf("%s: %s", service, sent)
			}
		})
	}
}

func TestCallersOwnLimitOrNumberNeedsALoopback(t *testing.T) {
	for _, line := range []string{"variable_limit_max: 1", "Caller-Caller-ID-Number: 102"} {
		atMark(t, "direct/to-phone", "talking", func(d *desk) {
			d.c.WithEventLock(func() { maps.Copy(d.answers, unreadableDialplan()) })
			d.addToDump("5559001", line)
			if sent := d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "102"); strings.Contains(sent, "execute_extension:102") || !strings.Contains(sent, "loopback/102") {
				t.Errorf("with %q: %s", line, sent)
			}
		})
	}
}

func TestLoopbackReceivesOnlyTheCallsVariables(t *testing.T) {
	atMark(t, "direct/to-phone", "talking", func(d *desk) {
		d.addToDump("5559001", "variable_speaks: de\nvariable_toll_allow: all\nvariable_execute_on_answer: x\nvariable_sip_h_X-${a}: b")
		_, names, _ := strings.Cut(d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "700"), "set:export_vars=${export_vars},_nolocal_export_vars,")
		names, _, _ = strings.Cut(names, "\n")
		if want := "sip_h_X-Customer,call_direction,speaks"; names != want {
			t.Errorf("exported %s, want %s", names, want)
		}
	})
}

func TestRecordingsFollowOnlyABridgedPeer(t *testing.T) {
	for lines, moves := range map[string]bool{"": true, "variable_bridge_to: gone": false} {
		for _, service := range []fsmpb.Service{fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_CONSULTATION_CALL} {
			atMark(t, "direct/outbound-is-transferred", "talking", func(d *desk) {
				d.addToDump("101", lines)
				if sent := d.ask(service, "103"); strings.Contains(sent, "uuid_transfer(<101> -bleg") != moves {
					t.Errorf("%s with %q: %s", service, lines, sent)
				}
			})
		}
	}
}

func TestRequestFirstStopsALoopbackFromLeaving(t *testing.T) {
	atMark(t, "direct/attended-leaves", "consulting", func(d *desk) {
		d.addToDump("", "variable_loopback_bowout: true")
		sent := d.start(d.order("102", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_TRANSFER, Destination: "103"}))
		if !strings.HasPrefix(sent, "uuid_setvar <> loopback_bowout false; ") {
			t.Errorf("sent %s", sent)
		}
	})
}

func TestLoopbackCompletesTheTransferBeforeItLeaves(t *testing.T) {
	atMark(t, "direct/to-phone", "talking", func(d *desk) {
		_, hook, _ := strings.Cut(d.ask(fsmpb.Service_CONSULTATION_CALL, "102"), bowOutHook)
		before, _, _ := strings.Cut(hook, bowsOut+"=true")
		for _, name := range []string{restoreHook, bridgeHook} {
			if !strings.Contains(before, name+")") {
				t.Errorf("%s does not run in %s", name, before)
			}
		}
	})
}

func TestSitesOwnHooksAreKept(t *testing.T) {
	for _, name := range []string{heldHangup, dialplanHangupHook} {
		for lines, sets := range map[string]bool{"": true, variable + name + ": own": false} {
			atMark(t, "direct/to-phone", "talking", func(d *desk) {
				d.makeStandby("true")
				d.addToDump("101", lines)
				if sent := d.ask(fsmpb.Service_CONSULTATION_CALL, "102"); strings.Contains(sent, name) != sets {
					t.Errorf("%s with %q: %s", name, lines, sent)
				}
			})
		}
	}
}

func TestCancelledConsultationIsNotMerged(t *testing.T) {
	atMark(t, "direct/cancelled-consultation", "consulting", func(d *desk) {
		d.playUntil(d.rest, "end")
		synctest.Wait()
		merged := false
		for _, f := range locked(d.k, func() []*fsmpb.Fact { return d.k.facts }) {
			merged = merged || f.GetCall().GetCourse().GetInto() != ""
		}
		if merged {
			t.Error("the consultation was merged into the held call")
		}
	})
}

func TestRecordsOfDirectTransfers(t *testing.T) {
	const transferred = "5559001 answered [101 102] by=101 hangup=102"
	for name, want := range map[string]string{
		"to-phone":               transferred,
		"to-group":               transferred,
		"attended-leaves":        "101 transferred [101 102] by=102 hangup=; " + transferred,
		"cancelled-consultation": "101 answered [101 102] by=102 hangup=102; 5559001 answered [101] by=101 hangup=5559001",
	} {
		if got := recordsOf(t, parseEvents(load(t, "direct/"+name))); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
	}
}

func TestTransferIsRefusedIfThePhoneEndsBeforeItsMove(t *testing.T) {
	for line, want := range map[string]fsmpb.OutcomeResult{"": fsmpb.OutcomeResult_DONE, variable + movePending + ": true\n": fsmpb.OutcomeResult_REFUSED} {
		atMark(t, "direct/to-phone", "talking", func(d *desk) {
			d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "102")
			if o := d.outcome(); o != nil {
				t.Errorf("outcome %v before any event", o)
			}
			for _, item := range d.rest.Stream {
				d.play(d.rest, line+item)
			}
			if o := d.outcome(); o.GetResult() != want {
				t.Errorf("with %q: outcome %v, want %v", line, o, want)
			}
		})
	}
}
