package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/cmd/bench/scale"
)

func TestSelectAddsThePathsThatSetAStageUp(t *testing.T) {
	for patterns, want := range map[string]string{
		"client-add,history-dn*": "[history-dn history-dn-switch client-add]",
		"first-queues":           "[start start-resync first-queues]",
		"start-after-restore":    "[backup restore start-after-restore]",
	} {
		if got, err := Select(strings.Split(patterns, ",")); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s: %v", patterns, got, want, err)
		}
	}
	if _, err := Select([]string{"status", "colour"}); err == nil || !strings.Contains(err.Error(), "history-csv") {
		t.Errorf("an unknown name does not list the paths: %v", err)
	}
}

// unmeasured are the commands and routes without a path.
var unmeasured = regexp.MustCompile(strings.Join([]string{
	`^linkctl (secret new|login|logout|completion|version)$`,                  // need no node
	`^linkctl (members (drain|undrain|remove)|leader transfer)$`,              // need a second node
	`^linkctl (links (disable|switch|restart|remove)|trial retry)$`,           // need a second link, or cause a failover
	`^linkctl (dn (discover|sync)|archive)$`,                                  // need a softswitch, or PostgreSQL
	`^linkctl watch$`, `^GET /v1/(client\.mjs|client\.d\.mts|openapi\.json)$`, // never ends; fixed files
}, "|"))

func TestEveryCommandAndRouteHasAPath(t *testing.T) {
	read := func(name string) []byte {
		data, err := os.ReadFile("../../../docs/reference/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	var wanted []string
	for _, m := range regexp.MustCompile(`(?m)^### (linkctl .*)$`).FindAllSubmatch(read("cli.md"), -1) {
		wanted = append(wanted, string(m[1]))
	}
	var api struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal(read("openapi.json"), &api); err != nil || len(wanted) == 0 || len(api.Paths) == 0 {
		t.Fatalf("the manual has %d commands and %d routes: %v", len(wanted), len(api.Paths), err)
	}
	for route, methods := range api.Paths {
		for method := range methods {
			wanted = append(wanted, strings.ToUpper(method)+" "+route)
		}
	}
	for _, line := range wanted {
		runs := func(p Path) bool { return strings.HasPrefix(strings.Replace(p.action.line, "?", " ", 1)+" ", line+" ") }
		if !slices.ContainsFunc(paths, runs) && !unmeasured.MatchString(line) {
			t.Errorf("%s has no path", line)
		}
	}
}

func TestTableComparesWithTheBaseline(t *testing.T) {
	r := Result{
		Figures:  []Figure{{Path: "status", Node: 5, Linkctl: 20, Bytes: 7}, {Path: "calls", Error: "refused"}},
		Traffic:  &scale.Result{Events: 200, Cores: []float64{0.5}, Memory: []int{90, 120, 100}, Written: 300, Snapshots: 2},
		Baseline: Measured{Figures: []Figure{{Path: "status", Node: 100, Linkctl: 20}, {Path: "calls"}}},
	}
	if got, want := fmt.Sprint(r.TrafficTable().Rows), "[[measured 200 0.50 120 300 2]]"; got != want {
		t.Errorf("the traffic's rows are %s, want %s", got, want)
	}
	table := r.Table()
	if got := fmt.Sprint(table.Rows, table.Notes); got != "[[status 7 5 20 100 20 0.050 1.000]] [calls failed: refused]" || !r.Failed() {
		t.Errorf("got %s, failed: %t", got, r.Failed())
	}
}
