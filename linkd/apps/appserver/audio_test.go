package appserver

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// talk reports that some DNs have answered a call.
func (r *rig) talk(call string, dns ...string) {
	for _, dn := range dns {
		r.event(fsmpb.EventType_DELIVERED, call, dn)
		r.event(fsmpb.EventType_ESTABLISHED, call, dn)
	}
}

func TestDigitsReachTheSwitchButNotTheState(t *testing.T) {
	inBubble(t, func(r *rig) {
		token := r.client(&fsm.Client{Name: "crm"})
		r.talk("x", "1001")
		var fingerprints [][]byte
		for key, body := range map[string]string{"a": `{"digits":"4711#"}`, "b": `{"DIGITS":"1,2*"}`} {
			r.want(r.sent("POST /v1/calls/1/digits "+body, token, "Idempotency-Key: "+key), "GENERATE_DIGITS 1001, 200")
			sent, err := secret.Parse(r.Secrets[len(r.Secrets)-1])
			if err != nil || len(sent.Digits) < 4 || !strings.Contains(body, string(sent.Digits)) {
				t.Errorf("for %s the leader has the digits %q: %v", body, sent.Digits, err)
			}
			o, _ := r.View().KeyedOutcome("client:crm", key)
			fingerprints = append(fingerprints, o.Fingerprint)
		}
		if !bytes.Equal(fingerprints[0], fingerprints[1]) {
			t.Error("the fingerprint depends on the digits")
		}
		r.want(r.sent(`POST /v1/calls/1/digits {"digits":"4711#"}`, token, "Idempotency-Key: a"), "200", "!GENERATE_DIGITS")
		for _, bad := range []string{"", "12 3", "1x2", strings.Repeat("1", maxDigits+1)} {
			r.want(r.sent(`POST /v1/calls/1/digits {"digits":"`+bad+`"}`, token), "400", "!GENERATE_DIGITS")
		}
	})
}

func TestListeningAndRecordingNeedTheirRights(t *testing.T) {
	const listen, pause, resume = `POST /v1/calls/1/listen {"dn":"1001","by":"1003"}`, `POST /v1/calls/1/pause-recording {"dn":"1001"}`, `POST /v1/calls/1/resume-recording {"dn":"1001"}`
	for _, test := range []struct{ may, dns, request, want string }{
		{"", "", listen, "403"},
		{"", "", pause, "403"},
		{"record", "", listen, "403"},
		{"listen", "", resume, "403"},
		{"listen", "", listen, "SINGLE_STEP_CONFERENCE 10011003, 200"},
		{"listen", "1001 1003", listen, "403"},
		{"listen", "1001 1002", listen, "403"},
		{"record", "1001", pause, "SUSPEND_RECORDING 1001, 200"},
		{"record", "1001", resume, "403"},
		{"record", "1001 1002", resume, "RESUME_RECORDING 1001, 200"},
	} {
		inBubble(t, func(r *rig) {
			r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "asterisk"}}}})
			token := r.client(&fsm.Client{Name: "boss", May: strings.Fields(test.may), Dns: strings.Fields(test.dns)})
			r.talk("x", "1001", "1002")
			r.want(r.do(test.request), "401")
			if got := r.sent(test.request, token); !strings.HasPrefix(got, test.want) {
				t.Errorf("%+v: %s", test, got)
			}
			isAudited := slices.ContainsFunc(slices.Collect(r.View().ActionsAfter(0)), func(a *fsm.Action) bool {
				return strings.HasSuffix(a.Who, "boss") && a.Node == "n1" && a.From != "" && a.Outcome == "done"
			})
			if isAudited != (test.want != "403") {
				t.Errorf("%+v: audited is %v", test, isAudited)
			}
		})
	}
}

func TestListeningOnACSTASwitchCoversEveryStation(t *testing.T) {
	inBubble(t, func(r *rig) {
		token := r.client(&fsm.Client{Name: "boss", May: []string{"control", "listen"}, Dns: []string{"1001", "1003"}})
		r.talk("x", "1001", "1002")
		r.want(r.sent(`POST /v1/calls/1/listen {"by":"1003"}`, token), "403", "1002 is not among")
	})
}

func TestRejectionHasTheDriversReason(t *testing.T) {
	inBubble(t, func(r *rig) {
		token := r.client(&fsm.Client{Name: "crm"})
		const logOff = `PUT /v1/agents/1001 {"state":"logged_off"}`
		for reason, want := range map[string]string{"it is static": "rejected: it is static", "": "rejected: invalidAgentState"} {
			refusal := &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "invalidAgentState", Reason: reason}
			first, _ := r.control(refusal, logOff, token, "Idempotency-Key: k"+reason)
			r.want(r.do(logOff, token, "Idempotency-Key: k"+reason), first, "409", want+`"`, "operation/invalidAgentState")
		}
	})
}
