package scale

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Options are common to all runs.
type Options struct {
	Linkd, Dir string
	// Profiles, unless empty, is the directory for CPU profiles of the steady load. Linkd is then ../linkdprofile.
	Profiles string
	Say      func(format string, args ...any)
}

// Size is one run.
type Size struct {
	Name     string        `json:"name"`
	Switches int           `json:"switches"`
	Agents   int           `json:"agents"`
	Idle     int           `json:"idle_agents"` // among Agents: monitored, but without calls
	Rate     float64       `json:"calls_per_second"`
	Desks    int           `json:"cisco_clients"`
	Steady   time.Duration `json:"steady_ns"`
	Kills    int           `json:"kills"`
	Wipe     bool          `json:"wipe"`
	Brief    bool          `json:"brief"`    // the checks follow as soon as the clients are back from the last crash
	Edge     bool          `json:"edge"`     // all clients use one edge node
	Journals bool          `json:"journals"` // each node has an application listener, and the journals are full
}

// standbyAge is how long all standbys have had their monitors before a crash: they need 5 s.
const standbyAge = 6 * time.Second

// profileLength gives the large centre about as much weight in make pgo as the peak has.
const profileLength = 30 * time.Second

// Run measures one size.
func Run(ctx context.Context, o Options, size Size) (res Result, err error) {
	r := &rig{Options: o, size: size, ended: journalRows}
	defer r.close()
	res.Size = size
	if err := r.start(ctx); err != nil {
		return res, fmt.Errorf("start: %w", err)
	}
	res.Start = measure.Milliseconds(time.Since(r.began))
	leader, err := r.settled(ctx, true)
	if err != nil {
		return res, err
	}
	r.Say("%s: started in %.0f s", size.Name, res.Start/1000)
	if r.Profiles != "" {
		r.Say("the leader's profiles are at http://%s/debug/pprof/", leader.Profile)
	}
	term := status(ctx, leader).GetApplied().GetTerm()
	for _, t := range r.tServers {
		t.locked(func() { t.faults = Faults{} })
	}
	r.traffic(true)
	if size.Journals {
		if err := r.warmUp(ctx); err != nil {
			return res, err
		}
	}
	if r.Profiles != "" {
		if err := r.profile(ctx, leader); err != nil {
			return res, err
		}
	}
	if err := sleep(ctx, standbyAge); err != nil {
		return res, err
	}
	if err := r.steady(ctx, leader, &res); err != nil {
		return res, err
	}
	if err := r.operate(ctx, leader, &res); err != nil {
		return res, err
	}
	if err := r.crashes(ctx, &res); err != nil {
		return res, err
	}
	if size.Wipe && !size.Brief {
		if err := r.wipe(ctx, &res); err != nil {
			return res, fmt.Errorf("wipe a node: %w", err)
		}
	}
	return res, r.check(ctx, term, &res)
}

// profile takes each node's CPU profile. With journals it begins when a node begins a Raft snapshot.
func (r *rig) profile(ctx context.Context, leader *holdline.Node) error {
	if r.size.Journals {
		r.Say("%s: waiting for a Raft snapshot", r.size.Name)
		if err := awaitSnapshot(ctx, r.cluster); err != nil {
			return err
		}
	}
	return r.cluster.TakeProfiles(ctx, leader, "profile", profileLength, filepath.Join(r.Profiles, "profile-"+r.size.Name))
}

// memoryEvery is the time between two samples of the nodes' memory.
const memoryEvery = 5 * time.Second

// steadySnapshots is how many Raft snapshots each node writes at least, in the steady period of a cluster with
// journals and without profiles.
const steadySnapshots = 2

// steady measures CPU, memory and latency without faults.
func (r *rig) steady(ctx context.Context, leader *holdline.Node, res *Result) error {
	pids := []int{leader.PID()}
	for _, pid := range r.cluster.PIDs() {
		if pid != leader.PID() {
			pids = append(pids, pid)
		}
	}
	for _, t := range r.tServers {
		t.locked(func() { t.times = measure.Times{} })
	}
	var used []time.Duration
	for _, pid := range pids {
		used = append(used, measure.ProcessTime(pid))
	}
	before, _ := r.totals()
	index, written := status(ctx, leader).GetApplied().GetIndex(), measure.WrittenBytes(leader.PID())
	began, cpu := time.Now(), measure.StartCPU(pids)
	snapshots := countSnapshots(r.cluster)
	awaitsSnapshots := r.size.Journals && !r.alone && r.Profiles == ""
	for time.Since(began) < r.size.Steady || awaitsSnapshots && res.Snapshots < steadySnapshots {
		if err := sleep(ctx, min(r.size.Steady, memoryEvery)); err != nil {
			return err
		}
		res.Snapshots = slices.Min(snapshots.counts())
		most := 0
		for _, pid := range pids {
			most = max(most, measure.ResidentMiB(pid))
		}
		res.Memory = append(res.Memory, most)
	}
	took := time.Since(began).Seconds()
	events, live := r.totals()
	res.Machine, res.LiveCalls, res.Events = cpu.Stop(), live, float64(events-before)/took
	for i, pid := range pids {
		cores := (measure.ProcessTime(pid) - used[i]).Seconds() / took
		res.Cores, res.CPUPerEvent = append(res.Cores, cores), res.CPUPerEvent+measure.Ratio(cores*1e6, res.Events)
	}
	res.Entries = float64(status(ctx, leader).GetApplied().GetIndex()-index) / took
	res.Written = float64(measure.WrittenBytes(leader.PID())-written) / 1e9 / took * (24 * time.Hour).Seconds()
	var times measure.Times
	for _, t := range r.tServers {
		t.locked(func() { times, t.times = append(times, t.times...), nil })
	}
	res.Latency = times.Summary()
	r.Say("%s: %.0f events/s, cores %.2f, %v MiB, p99 %.0f ms, worst %.0f ms; others used %.0f %% of the machine", r.size.Name, res.Events, res.Cores, res.PeakMemory(), res.Latency.P99, res.Latency.Max, 100*res.Machine.Others)
	return nil
}

// operate times the requests behind linkctl status, the web UI's lists and Prometheus.
func (r *rig) operate(ctx context.Context, leader *holdline.Node, res *Result) error {
	api := leader.Operator()
	res.Requests = make(map[string]measure.MS)
	for name, ask := range map[string]func() error{
		"status":  func() error { _, err := api.Status(ctx, connect.NewRequest(&apipb.StatusRequest{})); return err },
		"calls":   func() error { _, err := api.Calls(ctx, connect.NewRequest(&apipb.CallsRequest{})); return err },
		"devices": func() error { _, err := api.Devices(ctx, connect.NewRequest(&apipb.DevicesRequest{})); return err },
		"metrics": func() error {
			response, err := http.Get("http://" + leader.HTTP + "/metrics")
			if err == nil {
				defer response.Body.Close()
				_, err = io.Copy(io.Discard, response.Body)
			}
			return err
		},
	} {
		var times measure.Times
		for range 5 {
			began := time.Now()
			if err := ask(); err != nil {
				return fmt.Errorf("request %s: %w", name, err)
			}
			times = append(times, time.Since(began))
		}
		res.Requests[name] = times.Summary().P50
	}
	return nil
}

// wipe replaces the disk of the follower that has no T-Servers.
func (r *rig) wipe(ctx context.Context, res *Result) error {
	leader, err := r.settled(ctx, false)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(r.cluster.Nodes, func(n *holdline.Node) bool {
		return n != leader && n != r.tServers[0].node.Load() && n != r.tServers[1].node.Load()
	})
	if i < 0 {
		return fmt.Errorf("leader %s has no T-Server", leader.ID)
	}
	n := r.cluster.Nodes[i]
	n.Kill()
	if err := os.RemoveAll(n.Data); err != nil {
		return err
	}
	began := time.Now()
	if err := n.Start(); err != nil {
		return err
	}
	_, err = r.settled(ctx, false)
	res.Join = measure.Milliseconds(time.Since(began))
	r.Say("%s: a wiped node was a hot standby after %.0f ms", r.size.Name, res.Join)
	return err
}

// drainLimit is how long clients may take to receive the last events.
const drainLimit = 10 * time.Second

// check pauses the traffic and compares the clients and the cluster with the switches. term is
// Raft's before the first crash.
func (r *rig) check(ctx context.Context, term uint64, res *Result) error {
	r.traffic(false)
	for end := time.Now().Add(drainLimit); ; {
		var s *apipb.StatusResponse
		if err := r.await(ctx, func() (missing string) { _, s, missing = r.leading(ctx, false); return missing }); err != nil {
			return err
		}
		events, live := r.totals()
		f := Faults{StuckCalls: int(s.Calls) - live, Elections: int(s.Applied.Term-term) - r.size.Kills}
		if !r.size.Edge { // each kill disconnects one T-Server of each pair
			f.Reconnects = -r.size.Kills * len(r.switches)
		}
		f.Lost = 2 * int(events)
		for _, t := range r.tServers {
			t.locked(func() { f.add(t.faults); f.Lost -= int(t.received) })
		}
		for _, d := range r.desks {
			f.CiscoLost += d.missing()
		}
		if res.Faults, res.Checked = f, 2*events; f.Lost+f.CiscoLost == 0 && f.StuckCalls == 0 || time.Now().After(end) {
			return nil
		}
		if err := sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}
