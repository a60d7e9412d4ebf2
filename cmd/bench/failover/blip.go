package failover

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/traffic/tserver"
)

// In a blip, a host loses all packets for a moment. Its process and its connections survive.

// BlipLengths are the default of Options.Blips. They lie on both sides of the time after which an absent
// leader is replaced, of its lease, and of TCP's retransmissions.
const BlipLengths = "300ms,500ms,600ms,700ms,1s,2s"

// blipAftermath is how long the clients are watched after a blip. It outlasts TCP's next retransmission.
const blipAftermath = 3 * time.Second

func (s Scenario) isBlip() bool { return s == Blip || s == BlipDistant || s == BlipFollower }

// blip disconnects a host for the next of the lengths. It fails if a client misses an event.
func (h *holdlineStage) blip(ctx context.Context, leader *holdline.Node, r *rows) error {
	length := h.o.Blips[h.blips%len(h.o.Blips)]
	h.blips++
	victim := leader
	if h.scenario == BlipFollower {
		victim = h.anyFollower(leader)
	}
	h.a.Watch()
	h.ofEdge.Watch()
	h.o.Say("      %s: %s is disconnected for %v", time.Now().Format("15:04:05.000"), victim.ID, length)
	if err := victim.Host.Vanish(); err != nil {
		return err
	}
	if err := pause(ctx, length); err != nil {
		return err
	}
	if err := victim.Host.Return(); err != nil {
		return err
	}
	if err := pause(ctx, blipAftermath); err != nil {
		return err
	}
	if err := h.addGap(ctx, r, fmt.Sprintf("%v: %s", length, Attached), h.a); err != nil {
		return err
	}
	return h.addGap(ctx, r, fmt.Sprintf("%v: %s", length, OfEdge), h.ofEdge)
}

func (h *holdlineStage) anyFollower(leader *holdline.Node) *holdline.Node {
	first := slices.Index(h.cluster.Nodes, leader) + 1
	return h.cluster.Nodes[(first+rand.IntN(voters-1))%voters]
}

// addGap waits until a client is current, and adds its longest time without a new event.
func (h *holdlineStage) addGap(ctx context.Context, r *rows, what string, client *tserver.Heard) error {
	if _, err := until(ctx, client.After(h.sw.Now()), "a new event after "+what); err != nil {
		return err
	}
	if missed := client.Missed(); missed > 0 {
		return fmt.Errorf("%s: %d events are lost", what, missed)
	}
	from, to := client.Gap()
	r.add(what, to.Sub(from))
	return nil
}
