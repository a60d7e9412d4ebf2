package drill

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// observers are a T-Server and a reader of /v1/events on one cluster.
type observers struct{ tserver, stream oracle.Transcript }

// observe connects the observers to any node of a cluster, until the test ends.
func observe(ctx context.Context, t *testing.T, c *Cluster, devices []string) *observers {
	t.Helper()
	o := new(observers)
	var links []string
	for _, n := range c.Nodes {
		links = append(links, n.CSTA["tservers"])
	}
	client := tserver.New(tserver.Options{
		Name: "observer", Address: clientAddress(9), Links: links, Devices: devices, Gaps: true, TapLost: func(int) { o.tserver.NoteGap() },
		Tap: func(device string, connection int, body []byte) {
			o.tserver.Add(connection, oracle.CSTAMessage(device, body))
		},
	})
	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	t.Cleanup(func() { stop(); running.Wait() })
	opened := make(chan struct{})
	running.Go(func() { client.Run(ctx) })
	if err := client.WaitSynced(ctx); err != nil { // or the stream could have the first snapshots' agents
		t.Fatal(err)
	}
	running.Go(func() { o.readStream(ctx, c, sync.OnceFunc(func() { close(opened) })) })
	select {
	case <-opened:
	case <-ctx.Done():
		t.Fatal("the event stream did not open")
	}
	return o
}

// readStream follows /v1/events from node to node, and calls received after each event.
func (o *observers) readStream(ctx context.Context, c *Cluster, received func()) {
	cursor := ""
	for i := 0; sleep(ctx, 50*time.Millisecond) == nil; i++ {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Nodes[i%len(c.Nodes)].App+"/v1/events", nil) // the URL is valid
		if cursor != "" {
			request.Header.Set("Last-Event-ID", cursor)
		}
		response, err := c.HTTP.Do(request)
		if err != nil {
			continue
		}
		var id, body string
		for lines := bufio.NewScanner(response.Body); lines.Scan(); {
			switch field, value, _ := strings.Cut(lines.Text(), ": "); {
			case field == "id":
				id = value
			case field == "data":
				body = value
			case lines.Text() == "" && body != "":
				o.stream.AddApplicationEvent(body)
				cursor, body = id, ""
				received()
			}
		}
		response.Body.Close()
	}
}

// controlNode compares a cluster's observers with those of a one-node cluster that never fails.
type controlNode struct {
	t               *testing.T
	tested, control *observers
	node            *Process
}

// startControlNode starts that node with the options and links of the cluster under test.
func startControlNode(ctx context.Context, t *testing.T, tested *Cluster, o SceneOptions, links, devices []string) *controlNode {
	t.Helper()
	o.Dir, o.single = t.TempDir(), true
	c, err := newCluster(o, links)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	if err := c.Start(ctx); err != nil {
		t.Fatal(err)
	}
	return &controlNode{t, observe(ctx, t, tested, devices), observe(ctx, t, c, devices), c.Nodes[0]}
}

// compare waits until both sides have received the same since the start. The switch must be idle.
// Times are not compared, because a busy machine delays the receipt of events.
func (c *controlNode) compare(ctx context.Context) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	terms := promise.NewTerms(promise.Needs{},
		promise.Allowance{Check: promise.ShortReplay, Slack: 5*time.Second - promise.ReplayTime},
		promise.Allowance{Check: promise.SameTimes},
		promise.Allowance{Check: promise.SameSecrets},
		promise.Allowance{Check: promise.SameUnobservedEnds},
	)
	for name, pair := range map[string][2]*oracle.Transcript{
		"T-Server": {&c.tested.tserver, &c.control.tserver}, "event stream": {&c.tested.stream, &c.control.stream},
	} {
		compare := func() oracle.Outcome {
			return oracle.NewComparison(pair[0], pair[1]).Compare(terms)
		}
		outcome := compare()
		for outcome.Difference != "" && sleep(ctx, 200*time.Millisecond) == nil {
			outcome = compare()
		}
		c.t.Logf("%s: %d messages equal the control node's, with %d duplicates", name, outcome.Compared, outcome.Duplicates)
		if outcome.Difference != "" || outcome.Compared == 0 || pair[0].HasGap() {
			c.t.Errorf("%s: gap reported: %t; %s", name, pair[0].HasGap(), outcome.Difference)
		}
	}
}
