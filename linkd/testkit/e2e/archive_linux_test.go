package e2e

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/switchsim"
)

// archiver returns a linkctl archive that is not started yet.
func archiver(t *testing.T, db *postgres, token string, urls []string, args ...string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(linkd), "linkctl"), append([]string{"archive"}, args...)...)
	c.Env = append(os.Environ(), "LINKCTL_TOKEN="+token, "LINKCTL_DATABASE="+db.url(), "LINKCTL_URLS="+strings.Join(urls, ","))
	return c
}

func background(t *testing.T, c *exec.Cmd) (kill func()) {
	c.Stderr = t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	kill = func() {
		_ = c.Process.Kill()
		_ = c.Wait()
	}
	t.Cleanup(kill)
	return kill
}

func envNumber(name string, byDefault int) int {
	n, _ := strconv.Atoi(os.Getenv(name))
	return cmp.Or(n, byDefault)
}

// queueCalls makes calls that enter a queue, of which an agent answers every tenth, until the cluster has some number.
func (r *rig) queueCalls(t *testing.T, made *int, upTo int) {
	for *made < upTo {
		var number string
		for end := min(*made+500, upTo); *made < end; *made++ {
			number = fmt.Sprintf("+1900%07d", *made)
			queue := fmt.Sprint(7000 + *made%3)
			call := r.do(t, switchsim.Move{Action: "inbound", Device: number, To: queue})
			if *made%10 == 0 {
				r.do(t, switchsim.Move{Action: "deflect", Device: queue, Call: call, To: "1900"})
				r.do(t, switchsim.Move{Action: "answer", Device: "1900", Call: call})
			}
			r.do(t, switchsim.Move{Action: "clear", Device: number, Call: call})
		}
		slowly(t, "the call from "+number, func() bool { return strings.Contains(r.fetch(t, "", "/v1/ended-calls?limit=5", nil), number) })
	}
}

func TestArchiveHasEachCallOnceThroughKills(t *testing.T) {
	db := startPostgres(t)
	calls, kills := envNumber("CALLS", 200_000), envNumber("KILLS", 5)
	r := start(t, nil, drill.SceneOptions{Apps: true, Agents: 1, Timing: "wan", Extra: "limits { call_records = 2000000 }\n"})
	token := r.operate(t, 0, "holdline_", "client", "add", "--token", "--may", "archive", "archive")
	var urls []string
	for _, n := range r.Cluster.Nodes {
		urls = append(urls, "http://"+n.App)
	}
	r.do(t, switchsim.Move{Action: "agent", Device: "1000", State: "notReady"})
	archives := []func(){background(t, archiver(t, db, token, urls)), background(t, archiver(t, db, token, urls))}
	made := 0
	for step := range 3 * kills {
		r.queueCalls(t, &made, calls*(step+1)/(3*kills+1))
		switch step % 3 {
		case 0:
			killed := r.leader
			killed.Kill()
			if err := killed.Start(); err != nil {
				t.Fatal(err)
			}
			slowly(t, "the killed node", func() bool { return killed.WaitReady(t.Context()) == nil })
			r.findLeader(t)
		case 1:
			archives[step%2]()
			archives[step%2] = background(t, archiver(t, db, token, urls))
		case 2:
			db.stop(syscall.SIGKILL)
			db.start()
		}
	}
	r.queueCalls(t, &made, calls)
	slowly(t, "the last call in the archive", func() bool {
		return db.query(`SELECT to_regclass('holdline.calls')`) != "" &&
			db.query(`SELECT calling FROM holdline.calls ORDER BY id DESC LIMIT 1`) == fmt.Sprintf("+1900%07d", calls-1)
	})
	r.compareArchive(t, db, calls)

	for _, kill := range archives {
		kill()
	}
	db.query(`DROP SCHEMA holdline CASCADE`)
	measureCatchUp(t, archiver(t, db, token, urls, "--once"), calls)
	r.compareArchive(t, db, calls)
}

// compareArchive compares the database with the switch's calls, and with the API's records and figures.
func (r *rig) compareArchive(t *testing.T, db *postgres, calls int) {
	db.want(`SELECT count(*), count(DISTINCT calling), (SELECT count(*) FROM holdline.visits) FROM holdline.calls`, fmt.Sprintf("%[1]d|%[1]d|%[1]d", calls))
	db.want(`SELECT state FROM holdline.agent_changes WHERE dn = '1000' ORDER BY number DESC LIMIT 1`, "not_ready")
	var ids []string
	for row := range strings.Lines(r.fetch(t, "", "/v1/ended-calls?format=csv", nil)) {
		ids = append(ids, row[:strings.IndexByte(row, ',')])
	}
	slices.Sort(ids[1:])
	db.want(`SELECT id FROM holdline.calls ORDER BY id`, ids[1:]...)
	for day := range strings.FieldsSeq(db.query(`SET TIME ZONE UTC; SELECT DISTINCT day FROM holdline.queues_by_day`)) {
		from, _ := time.Parse(time.DateOnly, day)
		var figures report.Queues
		r.fetch(t, "", "/v1/queues?from="+from.Format(time.RFC3339)+"&to="+from.AddDate(0, 0, 1).Format(time.RFC3339), &figures)
		var rows []string
		for _, q := range figures.Queues {
			if q.Answered > 0 {
				rows = append(rows, fmt.Sprintf("%s|%d|%d|%d|%d|%d|%d|%d|%d|%d|%d|%v", q.Name, q.Offered, q.Answered, q.Abandoned, q.TimedOut, q.Exited,
					q.Diverted, q.Unknown, q.AnsweredInTime, *q.AverageWaitMS, *q.AverageTalkMS, *q.ServiceLevel))
			}
		}
		db.want(`SET TIME ZONE UTC; SELECT queue, offered, answered, abandoned, timed_out, exited, diverted, unknown, answered_in_time,
			average_wait_ms, average_talk_ms, service_level FROM holdline.queues_by_day WHERE answered > 0 AND day = '`+day+`' ORDER BY queue`, rows...)
	}
	db.want(`SELECT sum(answered) FROM holdline.queues_by_day`, fmt.Sprint((calls+9)/10))
}

// measureCatchUp runs an archive to its end. It checks its rate only on an idle machine.
func measureCatchUp(t *testing.T, c *exec.Cmd, calls int) {
	began, peakKB := time.Now(), 0
	background(t, c)
	slowly(t, "the end of linkctl archive --once", func() bool { // its rusage would include this process's memory
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.Process.Pid))
		_, peak, running := strings.Cut(string(status), "VmHWM:")
		_, _ = fmt.Sscan(peak, &peakKB)
		return !running
	})
	if err := c.Wait(); err != nil {
		t.Fatal(err)
	}
	rate := float64(calls) / time.Since(began).Seconds()
	t.Logf("caught up on %d calls at %.0f calls/s, in %d MB", calls, rate, peakKB/1000)
	if peakKB > 100_000 || rate < 3300 && os.Getenv("HOLDLINE_IDLE") != "" {
		t.Error("want 3,300 calls/s in 100 MB")
	}
}
