package scale

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/cmd/bench/rig/report"
)

// The names of the runs.
const (
	Full      = "full"
	Tenth     = "tenth"
	OneSwitch = "one-switch"
	Small     = "small"  // 200 agents at the full call rate
	Medium    = "medium" // a tenth of the agents at the full call rate
	Office    = "office" // 200 agents on one switch, at one call a second
	Sparse    = "sparse" // Office, with idle agents up to the full size
)

// Faults must all be zero.
type Faults struct {
	Lost         int `json:"lost"` // events that a T-Server did not receive in order
	Duplicated   int `json:"duplicated"`
	Synthesised  int `json:"synthesised"`
	Renamed      int `json:"renamed"` // events whose call had another ID before
	MessagesLost int `json:"messages_lost"`
	Reconnects   int `json:"reconnects"` // of T-Servers whose node was not killed
	CiscoLost    int `json:"cisco_lost"`
	StuckCalls   int `json:"stuck_calls"` // the cluster's live calls less the switches'
	Elections    int `json:"elections"`   // beyond one for each kill
}

func (f *Faults) add(o Faults) {
	f.Duplicated += o.Duplicated
	f.Synthesised += o.Synthesised
	f.Renamed += o.Renamed
	f.MessagesLost += o.MessagesLost
	f.Reconnects += o.Reconnects
}

// Result is what one run measured.
type Result struct {
	Size
	Start       measure.MS            `json:"start_ms"`
	LiveCalls   int                   `json:"live_calls"`
	Events      float64               `json:"events_per_second"`
	Cores       []float64             `json:"cores"` // of the leader, the followers and any edge
	CPUPerEvent float64               `json:"cpu_us_per_event"`
	Entries     float64               `json:"entries_per_second"`
	Written     float64               `json:"written_gb_per_day"` // by the leader
	Machine     measure.Used          `json:"machine"`
	Memory      []int                 `json:"resident_mib"` // of the largest node, every 5 s
	Latency     measure.Summary       `json:"latency"`
	Snapshots   int                   `json:"raft_snapshots"` // in the steady period, on the node with the fewest
	Requests    map[string]measure.MS `json:"requests_ms"`
	Backlog     measure.Summary       `json:"backlog"`
	Reattach    measure.Summary       `json:"reattachment"`
	Cover       measure.Summary       `json:"cover"`         // from a restart until that node covers every device
	Worst       measure.Summary       `json:"worst_latency"` // from each crash until then
	Resync      measure.MS            `json:"resync_ms"`
	Join        measure.MS            `json:"join_ms"`
	Checked     uint64                `json:"events_checked"`
	Faults      Faults                `json:"faults"`
}

// PeakMemory is the highest sample of Memory.
func (r Result) PeakMemory() int { return slices.Max(append([]int{0}, r.Memory...)) }

// cpuPerEntry is the nodes' CPU time in µs, periodic work included, for each entry of the Raft log.
func (r Result) cpuPerEntry() float64 { return measure.Ratio(r.CPUPerEvent*r.Events, r.Entries) }

// Tables presents results, and the targets for which the runs are among them.
func Tables(all []Result) []*report.Table {
	n := report.Number
	ms := func(v measure.MS) string { return n(float64(v)) }
	load := &report.Table{Title: "Steady load", Head: []string{"run", "switches", "agents", "live calls", "events/s", "leader cores", "follower cores", "CPU µs/event", "entries/s", "GB/day", "MiB", "p50 ms", "p99 ms", "worst ms", "Raft snapshots"}}
	requests := &report.Table{Title: "Operator requests, ms", Head: []string{"run", "status", "calls", "devices", "metrics"}}
	crashes := &report.Table{Title: "Failover, ms", Head: []string{"run", "kills", "backlog p50", "p95", "max", "reattachment p50", "max", "cover p50", "max", "worst latency", "resync", "wiped node"}}
	faults := &report.Table{Title: "Checks", Head: []string{"run", "events", "faults"}}
	by := make(map[string]Result)
	for _, r := range all {
		by[r.Name] = r
		load.Row(r.Name, fmt.Sprint(r.Switches), fmt.Sprint(r.Agents), fmt.Sprint(r.LiveCalls), n(r.Events), n(r.Cores[0]), n(max(r.Cores[1], r.Cores[2])),
			n(r.CPUPerEvent), n(r.Entries), n(r.Written), fmt.Sprint(r.PeakMemory()), ms(r.Latency.P50), ms(r.Latency.P99), ms(r.Latency.Max), fmt.Sprint(r.Snapshots))
		requests.Row(r.Name, ms(r.Requests["status"]), ms(r.Requests["calls"]), ms(r.Requests["devices"]), ms(r.Requests["metrics"]))
		if r.Kills > 0 {
			crashes.Row(r.Name, fmt.Sprint(r.Kills), ms(r.Backlog.P50), ms(r.Backlog.P95), ms(r.Backlog.Max), ms(r.Reattach.P50), ms(r.Reattach.Max),
				ms(r.Cover.P50), ms(r.Cover.Max), ms(r.Worst.Max), ms(r.Resync), ms(r.Join))
		}
		found := "none"
		if r.Faults != (Faults{}) {
			found = fmt.Sprintf("%+v", r.Faults)
		}
		faults.Row(r.Name, fmt.Sprint(r.Checked), found)
	}
	var targets []report.Target
	atMost := func(what string, want, got float64, unit string) {
		if got != 0 {
			targets = append(targets, report.Judge(report.Target{What: what, Want: want, AtMost: true, Got: got, Unit: unit}))
		}
	}
	full, tenth := by[Full], by[Tenth]
	for _, name := range []string{Full, OneSwitch} {
		atMost("backlog p95, "+name+" run relative to the small run", 3, measure.Ratio(float64(by[name].Backlog.P95), float64(by[Small].Backlog.P95)), " ×")
	}
	atMost("CPU per event, full size relative to a tenth", 1.3, measure.Ratio(full.CPUPerEvent, tenth.CPUPerEvent), " ×")
	atMost("CPU per entry, sparse run relative to the office run", 1.3, measure.Ratio(by[Sparse].cpuPerEntry(), by[Office].cpuPerEntry()), " ×")
	atMost("memory per agent, full size relative to a tenth", 1.3, measure.Ratio(float64(full.PeakMemory()*tenth.Agents), float64(tenth.PeakMemory()*full.Agents)), " ×")
	if !full.Journals { // their size is a setting
		atMost("memory per node", 2048, float64(full.PeakMemory()), " MiB")
	}
	return []*report.Table{load, requests, crashes, faults, report.Targets(targets)}
}
