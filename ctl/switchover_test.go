package ctl

import (
	"errors"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

func TestStartingStandbyIsRecognisedByItsDetail(t *testing.T) {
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
	if got := startingStandby(refusal); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
