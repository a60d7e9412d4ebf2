package commands

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/cmd/bench/rig/report"
	"github.com/holdline/holdline/cmd/bench/scale"
)

// Result has the figures of one size.
type Result struct {
	Size Size `json:"size"`
	Measured
	Baseline Measured `json:"baseline,omitzero"` // of other programs, which ran in turn
}

// Failed reports whether a path has failed.
func (r Result) Failed() bool {
	return slices.ContainsFunc(slices.Concat(r.Figures, r.Baseline.Figures), func(f Figure) bool { return f.Error != "" })
}

// Table lists the figures, beside the baseline's if there are any.
func (r Result) Table() *report.Table {
	t := &report.Table{
		Title: fmt.Sprintf("CPU time in ms: %d agents, %d ended calls, %d imported DNs", r.Size.Agents, r.Size.Ended, r.Size.Rows),
		Head:  []string{"path", "output, bytes", "node", "linkctl"},
	}
	if r.Baseline.Figures != nil {
		t.Head = append(t.Head, "baseline's node", "its linkctl", "node, relative", "linkctl, relative")
	}
	for i, f := range r.Figures {
		if f.Error != "" {
			t.Notes = append(t.Notes, f.Path+" failed: "+f.Error)
			continue
		}
		row := []string{f.Path, fmt.Sprint(f.Bytes), whole(f.Node), whole(f.Linkctl)}
		if i < len(r.Baseline.Figures) {
			old := r.Baseline.Figures[i]
			row = append(row, whole(old.Node), whole(old.Linkctl), relative(f.Node, old.Node), relative(f.Linkctl, old.Linkctl))
		}
		t.Row(row...)
	}
	return t
}

// TrafficTable has the node's load during the calls before the first path.
func (r Result) TrafficTable() *report.Table {
	t := &report.Table{
		Title: fmt.Sprintf("Traffic: %d agents, %.0f calls/s", r.Size.Agents, r.Size.Rate),
		Head:  []string{"node", "events/s", "cores", "MiB", "GB/day", "Raft snapshots"},
	}
	add := func(name string, m *scale.Result) {
		if m != nil {
			n := report.Number
			t.Row(name, n(m.Events), n(m.Cores[0]), fmt.Sprint(m.PeakMemory()), n(m.Written), fmt.Sprint(m.Snapshots))
		}
	}
	add("measured", r.Traffic)
	add("baseline", r.Baseline.Traffic)
	return t
}

func whole(ms measure.MS) string {
	if ms == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f", ms)
}

func relative(ms, baseline measure.MS) string {
	if baseline == 0 {
		return ""
	}
	return fmt.Sprintf("%.3f", ms/baseline)
}
