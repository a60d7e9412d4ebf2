package requests_test

import (
	"slices"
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
