package drill

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
)

// stalling is a connection that is not read before some time, given in Unix nanoseconds.
type stalling struct {
	net.Conn
	until *atomic.Int64
}

func (c stalling) Read(p []byte) (int, error) {
	time.Sleep(time.Until(time.Unix(0, c.until.Load())))
	return c.Conn.Read(p)
}

func TestComparisonWaitsForATServerThatIsBehind(t *testing.T) {
	onVirtualTime(t, SceneOptions{Rate: 8, Agents: 40, Seed: 1}, func(t *testing.T, s *stage) {
		var links []string
		for _, n := range s.Cluster.Nodes {
			links = append(links, n.CSTA["tservers"])
		}
		var until atomic.Int64
		dial := dialTCP(s.o.Platform.Dialer(""))
		slow := tserver.New(tserver.Options{
			Name: "slow", Links: links, Devices: s.Devices,
			Dial: func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := dial(ctx, address)
				if err != nil {
					return nil, err
				}
				return stalling{conn, &until}, nil
			},
		})
		ctx, stop := context.WithCancel(s.ctx)
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { slow.Run(ctx) })
		if err := slow.WaitSynced(ctx); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second) // until calls end as often as they begin
		sides := s.Sides()
		sides.TServers = []*tserver.TServer{slow}
		until.Store(time.Now().Add(backlogLimit / 2).UnixNano())
		verdict, err := Compare(ctx, sides)
		if err != nil || verdict.Err() != nil {
			t.Errorf("the comparison returned %v and %v, want no difference", err, verdict.Err())
		}
	})
}
