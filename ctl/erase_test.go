package ctl

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

func (f *fake) EraseCalls(_ context.Context, q *connect.Request[apipb.EraseCallsRequest]) (*connect.Response[apipb.EraseCallsResponse], error) {
	r := &apipb.EraseCallsResponse{Calls: 3, Events: 14, Numbers: []string{"+4930123456", "9030123456"}}
	if q.Msg.Number == "5550100" {
		r = &apipb.EraseCallsResponse{Numbers: []string{"5550100"}, Active: []uint64{4711}}
	}
	return answer(r, f.enter("EraseCalls"))
}

func TestEraseFailsWhileTheNumberHasACall(t *testing.T) {
	run(t, []string{serve(t, newFake())}, "calls", "erase", "5550100").want(t, exitFailed, "have not ended (4711)")
}

func TestHistoryAsCSV(t *testing.T) {
	addr := []string{serve(t, newFake())}
	r := run(t, addr, "calls", "history", "--csv")
	r.want(t, exitOK, "calls of switch pbx1 may be missing")
	lines := strings.Split(strings.TrimSpace(r.out), "\r\n")
	if len(lines) != 3 || !strings.HasPrefix(lines[0], "id,switch,began,") || !strings.HasSuffix(lines[1], "Z,inbound,answered,•••17,,1800,1800,2001,a17,•••17,,12000,107000,0,,false,0x1D") {
		t.Errorf("got %q", lines)
	}
	run(t, addr, "calls", "history", "--csv", "4709").want(t, exitUsage, "--csv")
}
