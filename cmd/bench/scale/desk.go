package scale

import (
	"bufio"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/traffic/centre"
	"github.com/holdline/holdline/transport/ged188"
)

// desk is a Cisco agent desktop: a GED-188 session with the events of one instrument.
type desk struct {
	sw   *centre.Switch
	slot int
	port int // index into Node.Extra
	open atomic.Bool

	mu       sync.Mutex
	received []string // by the names of the CSTA events
}

const deskVersion = 20

var (
	deskCallEvents = map[ged188.Type]string{
		ged188.TypeCallDeliveredEvent: "DeliveredEvent", ged188.TypeCallEstablishedEvent: "EstablishedEvent", ged188.TypeCallHeldEvent: "HeldEvent",
		ged188.TypeCallOriginatedEvent: "OriginatedEvent", ged188.TypeCallTransferredEvent: "TransferedEvent",
		ged188.TypeCallConnectionClearedEvent: "ConnectionClearedEvent",
	}
	deskAgentEvents = map[uint16]string{
		ged188.AgentTalking: "AgentBusyEvent", ged188.AgentWorkReady: "AgentWorkingAfterCallEvent", ged188.AgentAvailable: "AgentReadyEvent",
	}
)

// run tries the nodes in turn, 0.5 to 1.5 s after each loss, until ctx ends.
func (d *desk) run(ctx context.Context, nodes []*holdline.Node) {
	for sleep(ctx, time.Second/2+rand.N(time.Second)) == nil {
		for _, n := range nodes {
			if d.serve(ctx, n.Extra[d.port]); d.open.Swap(false) {
				break
			}
		}
	}
}

func (d *desk) serve(ctx context.Context, address string) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	open, _ := ged188.Append(nil, deskVersion, ged188.TypeOpenReq, &ged188.OpenReq{
		InvokeID: 1, VersionNumber: deskVersion, IdleTimeout: ged188.None, PeripheralID: ged188.None,
		ServiceRequested: ged188.ServiceClientEvents, CallMsgMask: ged188.CallMsgs, AgentStateMask: ged188.AgentStates,
	}, ged188.Text(ged188.TagClientID, "desk"+centre.Number(d.slot)), ged188.Text(ged188.TagAgentInstrument, centre.Number(d.slot)))
	if _, err := conn.Write(open); err != nil {
		return
	}
	for r := bufio.NewReader(conn); ; {
		t, body, err := ged188.ReadFrame(r, nil)
		if err != nil || t == ged188.TypeFailureConf || t == ged188.TypeFailureEvent {
			return
		}
		name := deskCallEvents[t]
		if t == ged188.TypeOpenConf {
			d.open.Store(true)
		} else if m, err := ged188.Decode(t, body, deskVersion); err == nil && t == ged188.TypeAgentStateEvent {
			name = deskAgentEvents[m.Fixed.(*ged188.AgentStateEvent).AgentState]
		}
		d.mu.Lock()
		d.received = append(d.received, name)
		d.mu.Unlock()
	}
}

// missing counts the switch's events from the first one on that the desk did not receive in order.
// Others may lie between them: a reopened session receives a replay and the current state.
func (d *desk) missing() int {
	want := d.sw.Desk(d.slot)
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, name := range d.received {
		if len(want) > 0 && name == want[0] {
			want = want[1:]
		}
	}
	return len(want)
}
