package drill

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

// TestRealAsteriskRecords plays CALLERS (500) mixed calls, over 60% of them through queues, while KILLS (10)
// leaders die. The records and queue figures must agree with Asterisk's CEL, CDR and queue_log, and be the
// same on every node and on a control node. It needs an idle machine: Asterisk's events have no gaps only while it
// responds to keepalives, and waits are timed by their receipt.
func TestRealAsteriskRecords(t *testing.T) {
	program := os.Getenv("ASTERISK")
	if program == "" {
		t.Skip("ASTERISK names no Asterisk")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	t.Cleanup(cancel)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	site := asterisktest.CallCentre()
	pbx, err := asterisktest.NewSite(program, site, t.Fatalf)
	check(err)
	t.Cleanup(pbx.Close)
	check(pbx.AddCallCentre())
	people := staff(ctx, pbx.Phones)
	check(pbx.Start(ctx))
	o := SceneOptions{Linkd: linkd, Dir: t.TempDir(), Agents: len(site.Stations), Serve: "any", Listeners: []string{"tservers"}, Apps: true}
	o.Settings, err = fixture.AsteriskSettings(o.Dir, asterisktest.User, asterisktest.Secret)
	check(err)
	cluster, err := newCluster(o, []string{pbx.AMI})
	check(err)
	t.Cleanup(cluster.Stop)
	check(cluster.Start(ctx))
	control := startControlNode(ctx, t, cluster, o, []string{pbx.AMI}, slices.Concat(site.Stations, []string{"7000", "7001", "7002"}))

	calls, kills := fromEnvironment("CALLERS", 500), fromEnvironment("KILLS", 10)
	check(people.playThroughKills(cluster, slices.Concat(queueFlows, queueFlows, otherFlows), calls, kills, fromEnvironment("CALLS_PER_SECOND", 4)))
	callers := awaitLogs(ctx, t, pbx)
	t.Logf("%d callers in the CEL, through %d leader kills", len(callers), kills)
	people.judge(t, cluster, control, callers)
}

// judge compares every node's records and figures with the PBX's logs, and the clients' events with the control node's.
func (c *callCentre) judge(t *testing.T, cluster *Cluster, control *controlNode, callers []*asterisktest.Caller) {
	nodes := append(slices.Clone(cluster.Nodes), control.node)
	reports := make([]*nodeReport, len(nodes))
	for i, n := range nodes {
		var err error
		if reports[i], err = readReport(c.ctx, n); err != nil {
			t.Fatal(err)
		}
	}
	j := &logJudge{t: t, flowOf: c.flowOf, reported: make(map[string]int)}
	j.records(callers, reports[0].records)
	j.figures(callers, reports[0].figures)
	for i, r := range reports[1:] {
		r.compare(t, reports[0], nodes[i+1] == control.node)
	}
	control.compare(c.ctx)
	(&switchboard{t: t, cluster: cluster}).nothingRepaired()
}

// fromEnvironment returns a variable's number, or a default.
func fromEnvironment(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return otherwise
}

// playThroughKills makes the calls in one batch per kill. The leader dies late in each batch, with calls in
// every state. The next batch waits for its restart, so a slow machine gets no more calls than a fast one.
func (c *callCentre) playThroughKills(cluster *Cluster, flows []flow, calls, kills, perSecond int) error {
	var playing sync.WaitGroup
	defer playing.Wait()
	between := time.Second / time.Duration(max(1, perSecond))
	for n, batch, batches := 0, 1, max(1, kills); batch <= batches; batch++ {
		end := calls * batch / batches
		restarted := make(chan error, 1)
		if kills == 0 {
			restarted <- nil
		} else {
			delay := max(alignTime, between*time.Duration(end-n)*4/5)
			go func() { restarted <- killLeader(c.ctx, cluster, delay) }()
		}
		for ; n < end && sleep(c.ctx, between) == nil; n++ {
			if n%len(flows) == 0 {
				rand.Shuffle(len(flows), func(i, j int) { flows[i], flows[j] = flows[j], flows[i] })
			}
			number, f := n, flows[n%len(flows)]
			playing.Go(func() { c.play(number, f) })
		}
		if err := <-restarted; err != nil {
			return err
		}
	}
	return nil
}

// killLeader kills the leader after a delay, and restarts it once another node leads.
func killLeader(ctx context.Context, c *Cluster, delay time.Duration) error {
	if err := sleep(ctx, delay); err != nil {
		return err
	}
	leader, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	leader.Kill()
	if _, err := c.Leader(ctx); err != nil {
		return err
	}
	if err := leader.Start(); err != nil {
		return err
	}
	return leader.WaitReady(ctx)
}

// awaitLogs returns the callers once Asterisk has logged the end of each.
func awaitLogs(ctx context.Context, t *testing.T, pbx *asterisktest.PBX) []*asterisktest.Caller {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, longestCall)
	defer cancel()
	for {
		callers, err := pbx.ReadLogs()
		open := slices.IndexFunc(callers, func(c *asterisktest.Caller) bool { return !c.Ended || c.LastApp == "" && !joinsAnother(c) })
		if err == nil && open < 0 && len(callers) > 0 {
			return callers
		}
		if sleep(ctx, 200*time.Millisecond) != nil {
			t.Fatalf("Asterisk's logs are incomplete: %v, %d callers, %s", err, len(callers), asJSON(callers[max(0, open):open+1]))
		}
	}
}

// nodeReport is what a node's API says once all calls have ended.
type nodeReport struct {
	node    string
	records []*appevent.Call
	figures map[string]queueFigures
}

type queueCounts struct {
	Offered, Answered, Abandoned, Exited int
	TimedOut                             int `json:"timed_out"`
}

type queueFigures struct {
	Queue string
	queueCounts
	Waiting       int
	AverageWaitMS float64 `json:"average_wait_ms"`
	AverageTalkMS float64 `json:"average_talk_ms"`
	ServiceLevel  float64 `json:"service_level"`
}

func readReport(ctx context.Context, n *Process) (*nodeReport, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	get := func(path string, into any) error {
		return ask(ctx, n.cluster.HTTP, http.MethodGet, "http://"+n.App+path, nil, into)
	}
	var live struct{ Calls []*appevent.Call }
	for limit := time.Now().Add(15 * time.Second); ; {
		live.Calls = nil
		err := get("/v1/calls", &live)
		if err == nil && (len(live.Calls) == 0 || time.Now().After(limit)) {
			break
		}
		if sleep(ctx, 200*time.Millisecond) != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
	}
	r := &nodeReport{node: n.ID, records: live.Calls, figures: make(map[string]queueFigures)} // the judge rejects a live one
	for query := ""; ; {
		var page struct {
			Calls []*appevent.Call
			Older string
		}
		if err := get("/v1/ended-calls?limit=1000"+query, &page); err != nil {
			return nil, err
		}
		if r.records, query = append(page.Calls, r.records...), "&before="+page.Older; page.Older == "" {
			break
		}
	}
	var all struct{ Queues []queueFigures }
	err := get("/v1/queues", &all)
	for _, q := range all.Queues {
		r.figures[q.Queue] = q
	}
	return r, err
}

// compare checks a report against the cluster's first. The control node received each event at its own time.
func (r *nodeReport) compare(t *testing.T, first *nodeReport, isControl bool) {
	const receiptMS = 1000 // by which its averages may differ
	if !isControl && asJSON(r.records) != asJSON(first.records) {
		t.Errorf("%s and %s have different records", r.node, first.node)
	}
	if len(r.figures) != len(first.figures) {
		t.Errorf("%s has the queues %v, and %s has %v", r.node, r.figures, first.node, first.figures)
	}
	for queue, want := range first.figures {
		got := r.figures[queue]
		if isControl && max(got.AverageWaitMS-want.AverageWaitMS, want.AverageWaitMS-got.AverageWaitMS, got.AverageTalkMS-want.AverageTalkMS, want.AverageTalkMS-got.AverageTalkMS) <= receiptMS {
			t.Logf("queue %s: %+v; the control node's averages are %.0f and %.0f ms", queue, want, got.AverageWaitMS, got.AverageTalkMS)
			got.AverageWaitMS, got.AverageTalkMS = want.AverageWaitMS, want.AverageTalkMS
		}
		if got != want {
			t.Errorf("%s (control node: %t) has %+v, and %s has %+v", r.node, isControl, got, first.node, want)
		}
	}
}
