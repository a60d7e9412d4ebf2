package ctl

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

// clusterOf has a member for each letter: a voter, a voter that is down, a spare or an edge. n1 leads.
func clusterOf(roles string) (members []*apipb.Member) {
	for i, role := range roles {
		m := &apipb.Member{Id: fmt.Sprint("n", i+1), Leader: "n1", Voter: role == 'v' || role == 'd', Edge: role == 'e'}
		if role == 'd' {
			m.Leader, m.Error = "", "connection refused"
		}
		members = append(members, m)
	}
	return members
}

func TestRemovalWarnsIfTheRestWouldSurviveNoLoss(t *testing.T) {
	for roles, want := range map[string]bool{
		"vvv": true, "vdv": true, "vvve": true, "vvvvd": true,
		"vvvs": false, "vvvv": false, "vvvvv": false, "vevv": false, "vsvv": false,
		"vvd": true, // n3 may only have been late
	} {
		warning := removalWarning(&apipb.StatusResponse{Leader: "n1", Members: clusterOf(roles)}, "n2")
		if (warning != "") != want {
			t.Errorf("%s: the warning is %q", roles, warning)
		}
	}
}

func TestRemovalWarnsAScriptWithoutAsking(t *testing.T) {
	f := newFake()
	f.status.Leader, f.status.Members = "n1", clusterOf("vvv")
	endpoint := serve(t, f)
	run(t, []string{endpoint}, "members", "remove", "n3").want(t, exitOK, "warning: without n3, the cluster has 2 working voters")

	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	var out bytes.Buffer
	if code := Run(t.Context(), Std{null, &out, null}, strings.Fields("linkctl members remove n3")); code != exitOK {
		t.Errorf("with the null device as its input, the exit status is %d", code)
	}
}
