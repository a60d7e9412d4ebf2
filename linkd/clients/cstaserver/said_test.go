package cstaserver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// kept is what the trace has of a node's clients, as frames. Events are written anew from the feed.
func (n *node) kept(from trace.Place) (frames []string, at trace.Place) {
	n.t.Helper()
	at = n.trace.After(from, time.Time{}, func(r trace.Record) bool {
		way := "client "
		if r.Said {
			way = "node "
		}
		keep := func(f []byte) { frames = append(frames, way+string(f[4:8])+" "+string(f[8:])) }
		if !r.Events {
			r.Source.Protocol.Messages(r.Octets, func(f []byte, _ uint32) { keep(f) })
			return true
		}
		r.Told(func(e trace.Told, edition uint32) {
			x, ok := n.cl.View().Feed().At(e.At)
			if !ok {
				n.t.Fatalf("the feed has no %v", e.At)
			}
			keep(r.Source.Protocol.Event(x, e, edition))
		})
		return true
	})
	return frames, at
}

// What the trace has of a connection is what crossed it, octet by octet and in its order.
func TestTraceHasWhatCrossed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, Options{})
		a, b := n.clientAt(tserver1, 4), n.clientAt(tserver2, 6)
		n.monitored(a, "1000")
		n.monitored(a, "1001")
		n.monitored(b, "1000")
		_, begun := n.kept(trace.Place{})
		var want []string // of a
		crossed := func(way string, f frame) { want = append(want, way+f.String()) }
		ask := func(invoke, xml string) {
			a.send(invoke, xml)
			crossed("client ", frame{invoke: invoke, xml: a.full(xml)})
			crossed("node ", a.next())
		}
		ask("0001", "<GetForwarding><device>1000</device></GetForwarding>")
		cl.delivered("x", "+4930555", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		cl.established("x", "+4930555", "1000", "1000")
		crossed("node ", a.next())
		crossed("node ", a.next())
		ask("0002", "<SnapshotDevice><snapshotObject>9</snapshotObject></SnapshotDevice>")
		cl.cleared("x", "1000", "1000", fsmpb.ConnectionState_NULL)
		crossed("node ", a.next())
		synctest.Wait()

		var ofA, ofB []string
		all, _ := n.kept(begun)
		for _, f := range all {
			if strings.Contains(f, namespace(6)) {
				ofB = append(ofB, f)
			} else {
				ofA = append(ofA, f)
			}
		}
		if d := cmp.Diff(want, ofA); d != "" {
			t.Errorf("-crossed +kept\n%s", d)
		}
		if len(ofB) != 3 {
			t.Errorf("of the other client %d events are kept, want 3", len(ofB))
		}
		for range ofB {
			if f := b.next(); !strings.Contains(fmt.Sprint(ofB), f.String()) {
				t.Errorf("not kept: %s", f)
			}
		}
	})
}
