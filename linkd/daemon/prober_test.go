package daemon

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestProbesAreSharedAndCheckTheNodeID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		probes, responder := 0, "n2"
		p := newProber(func(context.Context, string) (string, error) {
			probes++
			return responder, nil
		})
		n2 := raft.Server{ID: "n2", Address: "n2:7400"}
		for range 3 {
			if err := p.probe(t.Context(), n2); err != nil || probes != 1 {
				t.Fatalf("%d probes, error %v; want one that succeeds", probes, err)
			}
		}
		responder = "n3"
		time.Sleep(2 * probeTime)
		if err := p.probe(t.Context(), n2); err == nil {
			t.Error("n3 passed for n2")
		}
	})
}
