package ctl

import (
	"context"
	"errors"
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

// pagedHistory has two pages of one call each, and fails at the third.
type pagedHistory struct{ *fake }

func (pagedHistory) CallHistory(_ context.Context, q *connect.Request[apipb.CallHistoryRequest]) (*connect.Response[apipb.CallHistoryResponse], error) {
	page := len(q.Msg.Before) + 1
	if page == 3 {
		return nil, connect.NewError(connect.CodeInternal, errors.New("no more pages"))
	}
	return connect.NewResponse(&apipb.CallHistoryResponse{Cursor: "new", Older: q.Msg.Before + "x", Calls: []*apipb.EndedCall{{Id: uint64(page)}}}), nil
}

func TestHistoryCSVIsWrittenPageByPage(t *testing.T) {
	r := run(t, []string{serve(t, pagedHistory{newFake()})}, "calls", "history", "--csv")
	r.want(t, exitFailed, "the CSV is incomplete, so continue with --before xx")
	lines := strings.Fields(r.out)
	if len(lines) != 3 || !strings.HasPrefix(lines[1], "1,") || !strings.HasPrefix(lines[2], "2,") {
		t.Errorf("got %q", lines)
	}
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
