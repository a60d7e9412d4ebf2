package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestCustomerDoesNotGetTheNameOfTheAgentWhoTransferred(t *testing.T) {
	r := subscribed(t)
	named := func(line string) {
		e := r.Parse(line)
		e.Data = &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: "callingName", Value: []byte("Agent A")}}}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	}
	say(r, answeredByA+`A: Held x/A
		A: Originated y/A calling=A called=Q`)
	named("Q: Queued y/Q calling=A called=Q")
	say(r, "A: Transferred x/A second=y/A other=Q list=y/55<x/55:connected,y/Q<y/Q:queued")
	named("B: Delivered y/B calling=A called=Q")
	var got []string
	for c := range r.M.View().CallRecords() {
		got = append(got, c.Calling+":"+c.CallingName)
	}
	if len(got) != 1 || got[0] != "55:" {
		t.Errorf("callers %q, want 55 without a name", got)
	}
}
