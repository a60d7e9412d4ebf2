package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	linkctl "github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
)

// operate runs linkctl at a follower, and checks its exit status and a part of its output.
func (r *rig) operate(t *testing.T, status int, want string, args ...string) string {
	t.Helper()
	var out strings.Builder
	std := linkctl.Std{In: strings.NewReader(""), Out: &out, Err: &out}
	got := runLinkctl(t.Context(), r.Cluster.Platform.Dialer(""), std, append([]string{"linkctl", "--endpoints", r.followers()[0].Socket}, args...))
	if got != status || !strings.Contains(out.String(), want) {
		t.Fatalf("linkctl %s: status %d, want %d and %q in\n%s", args, got, status, want, &out)
	}
	return strings.TrimSpace(out.String())
}

// fetch reads from the leader's JSON API. token and result may be empty.
func (r *rig) fetch(t *testing.T, token, path string, result any) string {
	t.Helper()
	req, _ := http.NewRequest(http.MethodGet, "http://"+r.leader.App+path, nil)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := r.Cluster.HTTP.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err == nil && result != nil {
		err = json.Unmarshal(body, result)
	}
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: status %d, %v: %.300s", path, res.StatusCode, err, body)
	}
	return string(body)
}

type callPage struct {
	Calls        []appevent.Call
	Cursor       string
	CursorTooOld bool `json:"cursor_too_old"`
}

func TestBackupUnderLoadRestoresIntoANewCluster(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup")
	var token, period, configuration string
	var calls callPage
	var figures report.Queues
	inTurn(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Apps: true, Rate: 2})
		token = r.operate(t, 0, "holdline_", "client", "add", "--token", "--may", "monitor", "tv")
		r.operate(t, 0, "", "token", "create", "eva")
		time.Sleep(10 * time.Second)
		to := appevent.Time(time.Now().UnixMilli())
		for live := (callPage{Calls: []appevent.Call{{}}}); len(live.Calls) == 0 || live.Calls[0].Began < to; time.Sleep(time.Second) {
			r.fetch(t, token, "/v1/calls", &live)
		}
		period, configuration = "?to="+to, r.operate(t, 0, `client "tv"`, "export")
		r.fetch(t, token, "/v1/ended-calls"+period, &calls)
		r.fetch(t, token, "/v1/queues"+period, &figures)
		r.operate(t, 0, "2 tokens", "backup", file)
	})
	inTurn(t, func(t *testing.T, bed *testbed.Bed) {
		time.Sleep(time.Hour)
		r := start(t, bed, drill.SceneOptions{Apps: true, Rate: 2})
		time.Sleep(10 * time.Second)
		r.operate(t, 2, "needs confirmation", "restore", file)
		r.operate(t, 0, "skip     token eva", "restore", "--dry-run", file)
		r.operate(t, 0, "rebind   token tv", "restore", "--yes", file)
		r.operate(t, 0, "An archive copies the restored calls again", "restore", "--yes", file)
		r.operate(t, 0, configuration, "export")
		var restored, resumed callPage
		var same, all report.Queues
		r.fetch(t, token, "/v1/ended-calls"+period, &restored)
		r.fetch(t, token, "/v1/ended-calls?after="+calls.Cursor, &resumed)
		r.fetch(t, token, "/v1/queues"+period, &same)
		r.fetch(t, token, "/v1/queues", &all)
		if diff := cmp.Diff(calls.Calls, restored.Calls); diff != "" || !resumed.CursorTooOld {
			t.Errorf("the old cursor is too old: %t; the restored calls differ by\n%s", resumed.CursorTooOld, diff)
		}
		if diff := cmp.Diff(figures.Total.Figures, same.Total.Figures, cmp.AllowUnexported(report.Figures{})); diff != "" || same.Total.Offered == 0 {
			t.Errorf("%d calls were offered, and the figures differ by\n%s", same.Total.Offered, diff)
		}
		if !same.Complete || len(all.Gaps) != 1 {
			t.Errorf("the saved period has the gaps %v, and all records %v; want only that between the clusters", same.Gaps, all.Gaps)
		}
		id := calls.Calls[0].ID
		r.fetch(t, token, "/v1/calls/"+id, nil)
		r.operate(t, 0, id, "calls", "history", id)
	})
}

func TestRestoreRefusesToRemoveAnArchive(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup")
	inTurn(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Apps: true})
		r.operate(t, 0, "", "client", "add", "--token", "--may", "monitor", "tv")
		r.operate(t, 0, "", "--stale", "backup", file)
		r.operate(t, 0, "", "client", "add", "--token", "--may", "archive", "db")
		r.operate(t, 1, "linkctl apply", "restore", "--yes", file)
		r.operate(t, 0, `client "db"`, "export")
	})
}

// Each file in testdata/backups was written by a release, and never changes. Its .json file has the calls
// that the API returned, and the token with which it did.
func TestBackupsOfEveryReleaseRestore(t *testing.T) {
	files, _ := filepath.Glob("testdata/backups/*.backup")
	if len(files) == 0 {
		t.Fatal("there is no backup")
	}
	for _, file := range files {
		var want struct {
			Token string
			Time  time.Time
			Calls []appevent.Call
		}
		text, _ := os.ReadFile(strings.TrimSuffix(file, ".backup") + ".json")
		if err := json.Unmarshal(text, &want); err != nil {
			t.Fatal(err)
		}
		inTurn(t, func(t *testing.T, bed *testbed.Bed) {
			time.Sleep(time.Until(want.Time) + time.Hour)
			r := start(t, bed, drill.SceneOptions{Apps: true})
			r.operate(t, 0, "restored", "restore", "--yes", file)
			var got callPage
			r.fetch(t, want.Token, "/v1/ended-calls", &got)
			if diff := cmp.Diff(want.Calls, got.Calls); diff != "" {
				t.Errorf("%s: the calls differ by\n%s", file, diff)
			}
		})
	}
}

// inTurn runs a part of a test on a bed of its own, and waits for it although beds run in parallel.
func inTurn(t *testing.T, part func(*testing.T, *testbed.Bed)) {
	if !t.Run("cluster", func(t *testing.T) { t.Run("bed", func(t *testing.T) { testbed.Run(t, part) }) }) {
		t.FailNow()
	}
}

func TestRestoreDoesNotReviveARevokedTokenThatWasReplaced(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup")
	inTurn(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Apps: true})
		r.operate(t, 0, "", "client", "add", "--token", "--may", "monitor", "tv")
		r.operate(t, 0, "1 token", "backup", file)
		time.Sleep(5 * time.Second)
		r.operate(t, 0, "", "token", "revoke", "tv")
		r.operate(t, 0, "", "token", "create", "--role", "application", "tv")
		r.operate(t, 0, "skip     token tv", "restore", "--yes", file)
	})
}
