package requests_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestKeyedRequestRunsOnce(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	send := func(key string, askedMS int64) (o *fsmpb.KeyedOutcome, intents int) {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: &fsmpb.KeyedRequest{
			Switch: "pbx", Client: "crm", Key: key, AskedMs: askedMS,
			Body: &fsmpb.KeyedRequest_Request{Request: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "A", Destination: "55"}},
		}}})
		o, _ = r.M.View().KeyedOutcome("crm", key)
		return o, len(slices.Collect(r.M.View().Intents()))
	}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "one", Epoch: r.Epoch}}})
	r.Pass(1000)
	if o, _ := send("k", r.Now); !fsm.Retryable(o) {
		t.Fatalf("without a link: %v", o)
	}
	r.Claim("one")
	if o, n := send("k", r.Now); n != 0 {
		t.Fatalf("the rejected attempt ran when it was proposed again: %v", o)
	}
	first, _ := send("k", r.Now+1)
	if _, n := send("k", r.Now+2); n != 1 {
		t.Fatalf("%d intents after a retry", n)
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: first.Intent, Result: fsmpb.OutcomeResult_DONE, Connection: fsmtest.Conn("x/A")}}})
	r.Now += 23 * 3600_000
	if o, n := send("k", r.Now); n != 0 || o.Result != fsmpb.OutcomeResult_DONE || o.Call != 1 {
		t.Fatalf("retry after the outcome: %v, %d intents", o, n)
	}
	r.Now += 2 * 3600_000
	send("other", r.Now)
	if o, kept := r.M.View().KeyedOutcome("crm", "k"); kept {
		t.Errorf("kept for more than a day: %v", o)
	}
}

func makeCall(client, key string, askedMS int64) *fsmpb.KeyedRequest {
	return &fsmpb.KeyedRequest{
		Switch: "pbx", Client: client, Key: key, AskedMs: askedMS,
		Body: &fsmpb.KeyedRequest_Request{Request: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "55"}},
	}
}

func TestKeysAreLimitedPerClient(t *testing.T) {
	r := fsmtest.NewRig(t, "1000")
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	txn := r.Txn()
	accepted := func(client, key string) bool { // the request has expired, so it only takes a key
		return txn.Intents.Keyed(makeCall(client, key, txn.Txn.TimeMS-60_000)).Err == nil
	}
	accepted("quiet", "first")
	for i := range 100_000 {
		accepted("busy", strconv.Itoa(i))
	}
	if accepted("busy", "more") || !accepted("quiet", "second") {
		t.Error("the limit does not apply to the busy client alone")
	}
	txn.Txn.TimeMS += 10 * 60_000
	if !accepted("busy", "more") || txn.Txn.KeyedOutcome("busy", "0") != nil || txn.Txn.KeyedOutcome("quiet", "first") == nil {
		t.Error("the busy client's oldest key has not made room")
	}
}

func TestIslandHandsItsKeysOver(t *testing.T) {
	r := fsmtest.NewIslands(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	send := func(s *fsmtest.Stand, key string) *fsmpb.KeyedOutcome {
		s.Now++
		s.Ok(&fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: makeCall("crm", key, s.Now)}})
		o, _ := s.M.View().KeyedOutcome("crm", key)
		return o
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "l1", Epoch: r.Link().Epoch}}})
	r.Wait(1000)
	i := r.CutOff("n-west", false)
	i.Claim("l1")
	if there, here := send(i, "k"), send(r, "k"); there.Intent == 0 || !fsm.Retryable(here) {
		t.Fatalf("on the island: %v; in the cluster: %v", there, here)
	}
	r.Heal(i)
	r.Claim("l1")
	if o := send(r, "k"); o.Result != fsmpb.OutcomeResult_OUTCOME_UNKNOWN || len(slices.Collect(r.M.View().Intents())) > 0 {
		t.Errorf("retry after the import: %v", o)
	}
}

func TestKeyedRequestsOfLevel18StoreNothingNew(t *testing.T) {
	for level, want := range map[uint32]string{18: "0  true", 19: "7 it is static false"} {
		r := fsmtest.NewRig(t, "1000")
		fsmtest.Data(r.M).Level = level
		c := makeCall("crm", "k", r.Now)
		c.Secret = 7
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: c}})
		i := slices.Collect(r.M.View().Intents())[0]
		refusal := &fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: i.Id, Result: fsmpb.OutcomeResult_REFUSED, Reason: "it is static"}}}
		r.Fact(refusal)
		o, _ := r.M.View().KeyedOutcome("crm", "k")
		fsm.OmitUnsupported(refusal, level)
		if got := fmt.Sprint(i.Ordinal, " ", o.Reason, " ", refusal.GetOutcome().Reason == ""); got != want {
			t.Errorf("level %d: %q, want %q", level, got, want)
		}
	}
}
