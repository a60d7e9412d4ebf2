package operator

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// reporter is a node that only reports its own status.
type reporter struct {
	apipbconnect.OperatorClient
	self *apipb.Member
}

func (r reporter) Status(context.Context, *connect.Request[apipb.StatusRequest]) (*connect.Response[apipb.StatusResponse], error) {
	return connect.NewResponse(&apipb.StatusResponse{Members: []*apipb.Member{r.self}}), nil
}

func TestWitnessIsNotToBeUndrained(t *testing.T) {
	for remedy, want := range map[string]string{"": "is a witness", "undrain it": "members undrain n3"} {
		n3 := reporter{self: &apipb.Member{Id: "n3", Findings: []*apipb.Finding{finding.NodeDrained.New(finding.OK, "n3", remedy, "")}}}
		s := New(Options{Dial: func(*fsm.Node) apipbconnect.OperatorClient { return n3 }})
		if err := s.refuseDrained(t.Context(), &fsm.Node{Id: "n3"}); !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestNewSwitchBesideATrialGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		pbx, west bool // on trial
		want      int
	}{{true, false, 1}, {true, true, 0}, {false, true, 0}, {false, false, 0}} {
		to := &config.Shared{Switches: []config.Switch{{Name: "pbx"}, {Name: "west"}}}
		to.Switches[0].Trial, to.Switches[1].Trial = c.pbx, c.west
		if got := addedBesideTrial(machine(t, nil).View(), to); len(got) != c.want {
			t.Errorf("%+v: warnings %q", c, got)
		}
	}
}
