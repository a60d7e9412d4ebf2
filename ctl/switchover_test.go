package ctl

import (
	"errors"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

func TestStartingStandbyIsRecognisedFromEitherRelease(t *testing.T) {
	want := &apipb.StandbyStarting{Node: "n2", Uncovered: 40}
	detail, err := connect.NewErrorDetail(want)
	if err != nil {
		t.Fatal(err)
	}
	refusal := connect.NewError(connect.CodeFailedPrecondition, errors.New("any text"))
	if got := startingStandby(refusal); got != nil {
		t.Errorf("another refusal gives %v", got)
	}
	refusal.AddDetail(detail)
	for _, err := range []error{refusal, api.Refused("the standby of n2 is still starting, and 40 devices could lose events")} {
		if got := startingStandby(err); !proto.Equal(got, want) {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
