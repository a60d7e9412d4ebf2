package sim

import (
	"context"
	"fmt"
	"strings"
	"time"

	streams "github.com/holdline/holdline/linkd/internal/oracle"
	"github.com/holdline/holdline/transport/switchsim"
)

const secondPort = switchIP + ":7002"

// startRelay gives the switch a second link, and taps its events for the relay oracle.
func (w *world) startRelay(pbx *stack, o *switchsim.Options) error {
	port, err := pbx.listen(secondPort)
	if err != nil {
		return err
	}
	w.streams = &streams.Oracle{Replay: settleLimit, ReusedIDs: o.Habits.ReuseIDs}
	o.CSTA.Links, o.CSTA.Tap, o.CSTA.TapEdition = append(o.CSTA.Links, port), w.streams.Sent, 6
	w.o.Settings += fmt.Sprintf("\nrelay = true\nedition = 6\nlink \"b\" { address = %q }", secondPort)
	return nil
}

// checkStreams is checkEvents for a relayed switch: it compares whole messages.
func (w *world) checkStreams(exact, excused bool) {
	r := w.streams.Check(time.Now())
	switch {
	case !exact || w.o.Gaps:
	case len(r.Problems) == 0:
		w.count(func(total *Result) { total.Events += r.Compared })
	case excused:
		w.count(func(total *Result) { total.Resynced++ })
	default:
		w.fail("%s", strings.Join(r.Problems, "\n"))
	}
}

// dropLink has the switch close all associations of one of its links.
func dropLink(_ context.Context, m *machine, variant int) {
	if err := m.w.pbx.Break(switchsim.Fault{Kind: "drop", Link: 1 + variant%2, Orderly: variant%4 < 2}); err != nil {
		m.w.fail("drop a link: %v", err)
	}
}

func muteLink(ctx context.Context, m *machine, _ int) {
	first := func(c *conn) bool {
		return c.LocalAddr().String() == switchPort || c.RemoteAddr().String() == switchPort
	}
	defer m.w.net.silenceIf(first, both(switchIP, append(m.peers(), m.ip)...)...)()
	<-ctx.Done()
}
