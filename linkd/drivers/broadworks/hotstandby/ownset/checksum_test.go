package ownset

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/transport/xsi"
)

func TestSumOmitsRunningTotalsAndDigits(t *testing.T) {
	heldFor := func(ms int) xsi.EventData {
		return &xsi.CallEvent{Type: xsi.CallRetrieved, Call: xsi.Call{TotalHeldTime: ms}}
	}
	if Sum(heldFor(1)) != Sum(heldFor(2)) {
		t.Error("totalHeldTime changes the checksum")
	}
	withPIN := &xsi.RoutePointEvent{Result: &xsi.PlayResult{Digits: "1234"}}
	if Sum(withPIN) != Sum(&xsi.RoutePointEvent{Result: new(xsi.PlayResult)}) || withPIN.Result.Digits != "1234" {
		t.Error("the checksum has the digits, or has removed them from the event")
	}
}

// Two releases must agree during a rolling upgrade. If this fails, keep the former sums below a new feature level.
func TestSumsOfLevel17NeverChange(t *testing.T) {
	var got []uint32
	for _, data := range []xsi.EventData{
		&xsi.CallEvent{Call: xsi.Call{ACD: new(xsi.ACDCallInfo), Endpoint: new(xsi.Endpoint), Redirect: new(xsi.Redirect), ReleaseCause: new(xsi.ReleaseCause)}},
		new(xsi.ConferenceEvent), new(xsi.HookStatusEvent), new(xsi.QueueEvent), new(xsi.PolicyEvent),
		new(xsi.RoutePointEvent), new(xsi.AgentStateEvent), new(xsi.ServiceEvent),
	} {
		got = append(got, Sum(data))
	}
	want := []uint32{0x80e174a0, 0x3e2c733e, 0x7a47e6d, 0x35767950, 0x31d4dcf8, 0x2f863253, 0x66823861, 0x4ad886}
	if !slices.Equal(got, want) {
		t.Errorf("the checksums are %#v, want %#v", got, want)
	}
}

func TestSecondaryForwardingIsNotCounted(t *testing.T) {
	if got := Sum(&xsi.ServiceEvent{Type: xsi.CallForwardingAlwaysSecondary}); got != uncounted {
		t.Errorf("its sum is %#x, so each refresh would be a difference", got)
	}
}
