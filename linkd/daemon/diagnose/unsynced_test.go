package diagnose

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// A leader can die between committing a correction and logging it.
func TestNewLeaderLogsInheritedCorrections(t *testing.T) {
	for name, ownEntryFirst := range map[string]bool{"duty starts first": false, "own entry comes first": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1000", "1001", "1002", "1003", "1004")
				p.Watch("1000", "1001", "1002", "1003", "1004")
				correct := func(device string) {
					p.Snapshot(device, &fsmpb.SnapshotCall{Call: "c" + device, State: fsmpb.ConnectionState_CONNECTED})
					synctest.Wait()
				}
				correct("1000") // long since logged
				time.Sleep(time.Minute)
				correct("1001")
				time.Sleep(unloggedSpan - time.Second)
				correct("1002")
				time.Sleep(time.Hour) // without a leader
				term, want := p.Log.NextTerm(), "1001! 1002! 1004"
				if ownEntryFirst {
					correct("1003")
					want = "1001! 1002! 1003! 1004"
				}
				var out bytes.Buffer
				ctx, stop := context.WithCancel(t.Context())
				done := make(chan error)
				go func() {
					done <- LogUnsyncedParties(ctx, p.Replica, term, hclog.New(&hclog.LoggerOptions{Output: &out}))
				}()
				synctest.Wait()
				correct("1004")
				stop()
				if err := <-done; err != nil {
					t.Fatal(err)
				}
				var got []string
				for _, m := range regexp.MustCompile(`(inherited=true )?number=37205 .* device=(\d+)`).FindAllStringSubmatch(out.String(), -1) {
					got = append(got, fmt.Sprint(m[2], strings.Repeat("!", min(1, len(m[1])))))
				}
				if strings.Join(got, " ") != want {
					t.Errorf("logged %v, want %s (! marks inherited records)\n%s", got, want, &out)
				}
			})
		})
	}
}
