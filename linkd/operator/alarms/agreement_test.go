package alarms

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protojson"
)

// presentation is what the readers must make of a finding.
type presentation struct {
	word      string // linkctl's first
	mark      string // before the finding in linkctl
	condition string // the style of the web UI's headline
	style     string // of the finding in the web UI
	severity  string // of its alarm; empty: there is none, and no metric
}

func expectedPresentation(k finding.Kind, health string) presentation {
	p := map[string]presentation{
		finding.OK:        {"ok", "note:", "ok", "ok", ""},
		finding.Degraded:  {"degraded", "!", "degraded", "degraded", "minor"},
		finding.Unhealthy: {"unhealthy", "!", "unhealthy", "unhealthy", "critical"},
	}[health]
	switch {
	case k == finding.ClientsUnserved:
		p.word, p.condition = "ok", "unserved"
	case health == finding.OK && k.Problem:
		p.mark, p.condition, p.style = "!", "attention", "degraded"
	case health == finding.OK:
	case k.Scope == finding.Clients:
		p.word, p.condition = "ok", "degraded"
	case k.Scope == finding.Promises:
		p.word, p.condition = "ok", "attention"
	}
	return p
}

func TestAllReadersAgreeOnEachKindOfFinding(t *testing.T) {
	var statuses []*apipb.StatusResponse
	var wanted []presentation
	for _, k := range finding.Kinds() {
		for _, health := range []string{finding.OK, finding.Degraded, finding.Unhealthy} {
			if health == finding.OK && k.Grace > 0 { // only an alarm ends its grace period
				continue
			}
			want := expectedPresentation(k, health)
			t.Run(k.Name+"/"+health, func(t *testing.T) {
				s := checkAlarmAndMetric(t, k.New(health, "x", "fix it", "has a fault"), want)
				checkLinkctl(t, s, want)
				statuses = append(statuses, s)
				wanted = append(wanted, want)
			})
		}
	}
	t.Run("web UI", func(t *testing.T) {
		pages := render(t, statuses)
		for i, want := range wanted {
			headline := fmt.Sprintf("verdict %s: %s|", want.condition, statuses[i].Verdict.Headline)
			if !strings.HasPrefix(pages[i], headline) || !strings.HasSuffix(pages[i], "finding "+want.style+": n1 has a fault|fix it") {
				t.Errorf("%v: want %+v, got\n%s", statuses[i].Findings, want, pages[i])
			}
		}
	})
}

func TestWebUIMarksItsCountsAsOldWithoutALeader(t *testing.T) {
	var statuses []*apipb.StatusResponse
	for _, condition := range []string{"no_leader", "ok"} {
		statuses = append(statuses, &apipb.StatusResponse{Applied: &apipb.Applied{TimeMs: 1}, Verdict: &apipb.Verdict{Condition: condition}})
	}
	pages := render(t, statuses)
	if !strings.Contains(pages[0], "Old counts") || strings.Contains(pages[1], "Old counts") {
		t.Errorf("got %q", pages)
	}
}

// checkAlarmAndMetric lets a node report a finding for two minutes, and returns the status after that.
func checkAlarmAndMetric(t *testing.T, f *apipb.Finding, want presentation) (s *apipb.StatusResponse) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		replica := r.nodes[0].o.Replica.(operator.Replica)
		judge := func() *apipb.StatusResponse {
			n1 := &apipb.Member{Id: "n1", State: "leader", Voter: true, Findings: []*apipb.Finding{f}}
			reports := &apipb.StatusResponse{Applied: &apipb.Applied{ClusterId: "c"}, Leader: "n1", Members: []*apipb.Member{n1}}
			status.Judge(reports, replica.View(), replica.NowMS(), status.Observer{ID: "n1"})
			return reports
		}
		r.set(func() { r.status = judge() })
		r.lead()
		time.Sleep(2 * time.Minute)
		s = judge()

		var alarms, series []string
		if want.severity != "" {
			alarms = []string{f.Name + " x " + want.severity}
			series = []string{f.Health, f.Name, "x"}
		}
		r.want("syslog", alarms...)
		if got := alarmLabels(t, replica); !slices.Equal(got, series) {
			t.Errorf("holdline_alarm has %q, want %q", got, series)
		}
	})
	return s
}

// alarmLabels returns the label values of a leader's holdline_alarm.
func alarmLabels(t *testing.T, replica operator.Replica) (values []string) {
	yes := func() bool { return true }
	registry := prometheus.NewRegistry()
	registry.MustRegister(&operator.Gauges{Replica: replica, Leading: yes, Hears: yes})
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() != "holdline_alarm" {
			continue
		}
		for _, m := range family.Metric {
			for _, label := range m.Label {
				values = append(values, label.GetValue())
			}
		}
	}
	return values
}

type fixedStatus struct {
	apipbconnect.UnimplementedOperatorHandler
	response *apipb.StatusResponse
}

func (f fixedStatus) Status(context.Context, *connect.Request[apipb.StatusRequest]) (*connect.Response[apipb.StatusResponse], error) {
	return connect.NewResponse(f.response), nil
}

func checkLinkctl(t *testing.T, s *apipb.StatusResponse, want presentation) {
	node := httptest.NewUnstartedServer(api.NewHandler(fixedStatus{response: s}))
	node.Config.Protocols = new(http.Protocols)
	node.Config.Protocols.SetUnencryptedHTTP2(true)
	node.Start()
	defer node.Close()
	var out strings.Builder
	code := ctl.Run(t.Context(), ctl.Std{Out: &out, Err: &out}, []string{"linkctl", "--endpoints", node.Listener.Addr().String(), "status"})
	word, rest, _ := strings.Cut(out.String(), " ")
	if word != want.word || (code == 0) != (word == "ok") || !strings.Contains(rest, "\n"+want.mark+" n1 has a fault\n  fix it\n") {
		t.Errorf("want %+v, got exit status %d and\n%s", want, code, &out)
	}
}

// render runs the web UI's own code on each status.
func render(t *testing.T, statuses []*apipb.StatusResponse) (pages []string) {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("Node.js is not installed")
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../webui/files")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "package.json"), []byte(`{"type": "module"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	var documents []string
	for _, s := range statuses {
		documents = append(documents, protojson.Format(s))
	}
	cmd := exec.Command(node, "testdata/webui.mjs", dir)
	cmd.Stdin = strings.NewReader("[" + strings.Join(documents, ",") + "]")
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(out, &pages); err != nil {
		t.Fatal(err)
	}
	return pages
}
