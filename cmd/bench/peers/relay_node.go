package peers

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"github.com/holdline/holdline/cmd/bench/peers/relay"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// RelayConfig is the part of a NodeConfig that makes its process a relay.
type RelayConfig struct {
	Link    string // the switch's address
	Devices []string
}

// relayNode runs a relay that keeps its events at the peer's node c.Serve. It is a process of its own, so that
// its CPU time can be told from the load's.
func relayNode(c NodeConfig) error {
	r, err := relay.Open(context.Background(), c.Relay.Link, c.Relay.Devices)
	if err != nil {
		return err
	}
	defer r.Close()
	connect := keepInNATS
	if c.Kind == "etcd" {
		connect = keepInEtcd
	}
	keep, err := connect(c.Serve, r)
	if err != nil {
		return err
	}
	r.Run(keep)
	out := &reporter{out: os.Stdout}
	out.say(report{Said: "up", Address: r.Address()})
	go func() { r.Fail(orders(func(order) {})) }()
	<-r.Done()
	return r.Err()
}

// keepInNATS publishes each event without waiting for the one before: the stream keeps their order,
// and its consumers hear what a majority has.
func keepInNATS(at string, to *relay.Relay) (relay.Keep, error) {
	conn, err := nats.Connect("nats://" + at)
	if err != nil {
		return nil, fmt.Errorf("connect to NATS: %w", err)
	}
	js, err := jetstream.New(conn, jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { to.Fail(err) }))
	if err != nil {
		return nil, err
	}
	to.Go(func(ctx context.Context) error {
		consumer, err := js.OrderedConsumer(ctx, "EVENTS", jetstream.OrderedConsumerConfig{})
		if err != nil {
			return err
		}
		reading, err := consumer.Consume(func(m jetstream.Msg) { to.Tell(m.Data()) })
		if err != nil {
			return err
		}
		<-ctx.Done()
		reading.Stop()
		<-reading.Closed()
		return nil
	})
	return func(_ context.Context, event []byte) error {
		_, err := js.PublishAsync("events", event)
		return err
	}, nil
}

// etcdKept is how many events are in etcd; the next ones take the place of the oldest.
const etcdKept = 100_000

// keepInEtcd puts what waits in one transaction after the other, for events must not overtake each
// other, and watches the keys.
func keepInEtcd(at string, to *relay.Relay) (relay.Keep, error) {
	client, err := etcdClient(at)
	if err != nil {
		return nil, err
	}
	watching := make(chan struct{})
	to.Go(func(ctx context.Context) error {
		for kept := range client.Watch(ctx, "event/", clientv3.WithPrefix(), clientv3.WithCreatedNotify()) {
			if kept.Created {
				close(watching)
			}
			for _, x := range kept.Events {
				to.Tell(x.Kv.Value)
			}
		}
		return ctx.Err()
	})
	<-watching
	waiting := make(chan []byte, batchSize)
	to.Go(func(ctx context.Context) error {
		for n := 0; ; {
			var batch []clientv3.Op
			put := func(event []byte) {
				batch = append(batch, clientv3.OpPut("event/"+strconv.Itoa(n%etcdKept), string(event)))
				n++
			}
			select {
			case event := <-waiting:
				put(event)
			case <-ctx.Done():
				return ctx.Err()
			}
			for len(batch) < batchSize && len(waiting) > 0 {
				put(<-waiting)
			}
			if _, err := client.Txn(ctx).Then(batch...).Commit(); err != nil {
				return err
			}
		}
	})
	return func(ctx context.Context, event []byte) error {
		select {
		case waiting <- event:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}, nil
}
