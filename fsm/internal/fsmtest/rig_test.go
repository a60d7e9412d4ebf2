package fsmtest

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func TestParseReadsAnEventLine(t *testing.T) {
	got := NewRig(t).Parse("A: Delivered x/B calling=? called=B local=connected")
	want := &fsmpb.CallEvent{
		Via: "A", Type: fsmpb.EventType_DELIVERED, Subject: &fsmpb.SwitchConn{Call: "x", Device: "B"}, Device: state.DeviceParty("B"), Cause: "normal",
		Calling: &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}, Called: state.DeviceParty("B"), Local: Talking, HasLocal: true,
	}
	if !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
