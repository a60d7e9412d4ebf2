package linkd_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const monitoring = "../docs/deploy/monitoring/"

// query is an expression of an alert or a panel, and the texts that name its labels.
type query struct{ name, expr, texts string }

// queries are those of the alert rules and of the Grafana board.
func queries(t *testing.T) (out []query) {
	t.Helper()
	rules, err := os.ReadFile(monitoring + "alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range strings.Split(string(rules), "- alert: ")[1:] {
		name, rest, _ := strings.Cut(rule, "\n")
		_, rest, _ = strings.Cut(rest, " expr: ")
		expr, texts, _ := strings.Cut(rest, " labels:") // an expression may span lines
		out = append(out, query{name, expr, texts})
	}
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	text, err := os.ReadFile(monitoring + "grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatalf("%sgrafana.json: %v", monitoring, err)
	}
	for _, p := range board.Panels {
		for _, q := range p.Targets {
			out = append(out, query{p.Title, q.Expr, q.LegendFormat})
		}
	}
	if len(out) < 25 {
		t.Fatalf("found %d queries only", len(out))
	}
	return out
}

var (
	listedSeries = regexp.MustCompile("`([a-z_]+)(?:{([a-z,]+)})?`")
	usedSeries   = regexp.MustCompile(`\b((?:holdline|raft|process)_[a-z_]+|up)\b(?:{([^}]*)})?`)
	ofHistogram  = regexp.MustCompile(`_(?:bucket|sum|count)$`)
	matcher      = regexp.MustCompile(`([a-z]+)(?:=|!=|=~|!~)"`)
	grouping     = regexp.MustCompile(`\b(?:by|on) \(([a-z, ]+)\)`)
	inText       = regexp.MustCompile(`{{ ?(?:\$labels\.)?([a-z]+) ?}}`)
)

// Alerts and the board watch series and labels that docs/reference/metrics.md lists;
// TestMetricsAreReal has it that there are no others.
func TestWatchedSeriesExist(t *testing.T) {
	listed := map[string][]string{"up": nil, "process_start_time_seconds": nil, "process_cpu_seconds_total": nil, "process_resident_memory_bytes": nil}
	for _, table := range tables(pages(t)["docs/reference/metrics.md"], "metric") {
		for _, row := range table {
			for _, m := range listedSeries.FindAllStringSubmatch(row[0], -1) {
				listed[m[1]] = strings.Split(m[2], ",")
			}
		}
	}
	for _, q := range queries(t) {
		known := []string{"job", "instance", "le"}
		used := usedSeries.FindAllStringSubmatch(q.expr, -1)
		if len(used) == 0 {
			t.Errorf("%s: no series in %s", q.name, q.expr)
		}
		for _, m := range used {
			series := ofHistogram.ReplaceAllString(m[1], "")
			labels, ok := listed[strings.Replace(series, "_cisco_client_", "_csta_client_", 1)]
			if !ok {
				t.Errorf("%s: docs/reference/metrics.md doesn't list %s", q.name, m[1])
			}
			for _, l := range matcher.FindAllStringSubmatch(m[2], -1) {
				if l[1] != "job" && !slices.Contains(labels, l[1]) {
					t.Errorf("%s: %s has no label %s", q.name, m[1], l[1])
				}
			}
			known = append(known, labels...)
		}
		var named []string
		for _, m := range grouping.FindAllStringSubmatch(q.expr, -1) {
			named = append(named, strings.Split(m[1], ", ")...)
		}
		for _, m := range inText.FindAllStringSubmatch(q.texts, -1) {
			named = append(named, m[1])
		}
		for _, l := range named {
			if !slices.Contains(known, l) {
				t.Errorf("%s: nothing in %s has a label %s", q.name, q.expr, l)
			}
		}
	}
}

// Prometheus's own tool reads the rules, and tries them on made-up series.
func TestAlertsFire(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("promtool isn't installed")
	}
	for _, args := range [][]string{{"check", "rules", "alerts.yml"}, {"test", "rules", "alerts_test.yml"}} {
		cmd := exec.Command(promtool, args...)
		cmd.Dir = monitoring
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}
