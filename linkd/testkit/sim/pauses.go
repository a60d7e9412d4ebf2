package sim

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
)

// The kinds of fault that resemble a lost host, but must cause no election.
const (
	// HostPause stops all packets of a host for toleratedPause at most, as when its virtual machine is moved.
	HostPause Kind = "host-pause"
	// ProcessStall stops the data of a node, while its kernel still accepts connections.
	ProcessStall Kind = "process-stall"
	// PacketLoss stops each direction between two nodes for a retransmission timeout, about every lossEvery.
	PacketLoss Kind = "packet-loss"
)

const (
	toleratedPause = 400 * time.Millisecond
	lossEvery      = 5 * time.Second
)

func pauseHost(ctx context.Context, m *machine, _ int) {
	defer m.w.net.cut(m.allRoutes()...)()
	clock.Sleep(ctx, toleratedPause)
}

func stallProcess(ctx context.Context, m *machine, _ int) {
	n := m.w.net
	defer n.adjust(m.allRoutes(), func(r route, sign int) { n.stalls[r] += sign })()
	<-ctx.Done()
}

func losePackets(ctx context.Context, m *machine, variant int) {
	var all sync.WaitGroup
	defer all.Wait()
	seeds := rand.New(rand.NewPCG(m.w.o.Seed, uint64(variant)))
	for _, from := range m.w.machines {
		for _, to := range from.peers() {
			rnd := rand.New(rand.NewPCG(seeds.Uint64(), 0))
			all.Go(func() {
				for ctx.Err() == nil {
					clock.Sleep(ctx, time.Duration(rnd.ExpFloat64()*float64(lossEvery)))
					heal := m.w.net.cut(route{from.ip, to})
					clock.Sleep(ctx, retransmit+2*m.w.o.Delay)
					heal()
				}
			})
		}
	}
}
