package drill

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
)

func varied(o *switchsim.Options) {
	o.CSTA.Variety = cstaface.Variety{Extras: true, Stamps: true, LinkLag: 40 * time.Millisecond, MonitorLag: 60 * time.Millisecond}
}

// aligned waits until the standbys can fill a gap, and starts the comparison of the streams.
func (s *stage) aligned() {
	s.t.Helper()
	if err := sleep(s.ctx, alignTime); err != nil {
		s.t.Fatal(err)
	}
	s.oracle.Check(time.Now().Add(-underWayTime))
}

// streamsEqual checks that each monitor received the switch's own events since the last check.
func (s *stage) streamsEqual(when string) {
	s.t.Helper()
	r := s.oracle.Check(time.Now().Add(-underWayTime))
	s.t.Logf("%s: %d events equal the switch's, %d of them with a secret value", when, r.Compared, r.Secrets)
	if len(r.Problems) > 0 || r.Compared == 0 {
		s.t.Fatalf("%s:\n%s", when, strings.Join(r.Problems, "\n"))
	}
}

// Copies differ per monitor and per association, lag, and repeat.
func TestRelayThroughKills(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: 2, Agents: 10, Seed: 71, Relay: true, Serve: "any", Rename: host.RenameDistinct, Tune: varied, Applications: []uint32{24}}, func(t *testing.T, s *stage) {
		s.aligned()
		for i := range times(30, 2) {
			s.killLeader(i)
			if err := sleep(s.ctx, alignTime); err != nil {
				t.Fatal(err)
			}
			s.streamsEqual(fmt.Sprint("kill ", i+1))
		}
		s.secretsStayInMemory()
	})
}

// secretsStayInMemory sends secret values both ways, and searches all that the nodes write.
func (s *stage) secretsStayInMemory() {
	const password, code = "open-sesame-17", "authorise-me-23"
	inHex := func(text string) string { return strings.ToUpper(hex.EncodeToString([]byte(text))) }
	for _, c := range s.TServers {
		// Either outcome will do.
		_ = c.Ask(s.ctx, "SetAgentState", "<device>1915</device><requestedAgentState>loggedOn</requestedAgentState><agentID>9</agentID><password>"+inHex(password)+"</password>")
		_ = c.Ask(s.ctx, "MakeCall", "<callingDevice>1916</callingDevice><calledDirectoryNumber>1917</calledDirectoryNumber><authCode>"+inHex(code)+"</authCode>")
	}
	s.wholeCall()
	s.judge("after the secrets")
	if r := s.oracle.Check(time.Now().Add(-underWayTime)); r.Secrets == 0 {
		s.t.Error("no DTMF digits reached a client")
	}
	written := map[string][]byte{}
	for _, link := range linkNames {
		written["trace of link "+link] = []byte(s.ctl("trace", "link", "--numbers", "--full", "--limit", "300", link))
	}
	written["trace of a DN"] = []byte(s.ctl("trace", "dn", "--numbers", "--full", "1910"))
	bundle := filepath.Join(s.t.TempDir(), "bundle.tar.gz")
	s.ctl("debug", "--numbers", bundle)
	written["the support bundle"] = s.gunzip(bundle)
	if err := filepath.WalkDir(s.o.Dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			written[name], _ = os.ReadFile(name) // a segment may have been deleted
		}
		return nil
	}); err != nil {
		s.t.Fatal(err)
	}
	stored, relayed := false, cstaface.VendorNamespace
	if s.o.BER { // BER does not carry the vendor's XML
		relayed = "\x80\x041910" // a DN as dialingNumber
	}
	for name, data := range written {
		stored = stored || filepath.Ext(name) == ".wal" && bytes.Contains(data, []byte(relayed))
		for _, secret := range []string{password, code, cstaface.VendorDigits} {
			for _, form := range []string{secret, inHex(secret), strings.ToLower(inHex(secret))} {
				if bytes.Contains(data, []byte(form)) {
					s.t.Errorf("%s contains %s", name, form)
				}
			}
		}
	}
	if !stored {
		s.t.Error("the search would not find relayed text in the Raft log")
	}
}

func (s *stage) gunzip(file string) []byte {
	packed, err := os.ReadFile(file)
	if err != nil {
		s.t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		s.t.Fatal(err)
	}
	data, err := io.ReadAll(r)
	if err != nil {
		s.t.Fatal(err)
	}
	return data
}

func TestRelayWithWarmStandbyLeavesNoStuckCall(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: 2, Agents: 10, Seed: 72, Relay: true, Gaps: true, Serve: "any", Settings: `standby = "warm"`, Tune: varied}, func(t *testing.T, s *stage) {
		for i := range times(10, 1) {
			s.killLeader(i)
		}
	})
}

// setRelay changes the setting as an operator does.
func (s *stage) setRelay(on bool) {
	s.t.Helper()
	file := filepath.Join(s.t.TempDir(), "pbx.hcl")
	var lines []string
	for line := range strings.Lines(s.ctl("export")) {
		if !strings.HasPrefix(strings.TrimSpace(line), "relay ") {
			lines = append(lines, line)
		}
		if strings.HasPrefix(line, "switch ") {
			lines = append(lines, fmt.Sprintf("  relay = %t\n", on))
		}
	}
	if err := os.WriteFile(file, []byte(strings.Join(lines, "")), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.ctl("apply", "--yes", file)
}

// With HOLDLINE_RELEASE, the cluster starts on that linkd and is upgraded first.
func TestRelayTurnedOnAndOffUnderCalls(t *testing.T) {
	short.Skip(t)
	release := os.Getenv("HOLDLINE_RELEASE")
	onVirtualTime(t, SceneOptions{Rate: 10, Agents: 40, Seed: 73, Journal: true, Serve: "any", Release: release}, func(t *testing.T, s *stage) {
		for _, n := range s.Cluster.Nodes {
			if release != "" {
				if err := n.Terminate(s.ctx); err != nil {
					t.Errorf("stop %s: %v", n.ID, err)
				}
				n.command[0] = linkd
				s.restart(n)
				s.recovered()
			}
		}
		s.until("the new feature level is committed", func(ctx context.Context) bool {
			st, err := s.leader().status(ctx)
			return err == nil && st.Level == fsm.MaxLevel
		})
		since := s.mark()
		for i := range times(10, 3) {
			placed := s.place()
			s.setRelay(i%2 == 0)
			s.judge(fmt.Sprint("relay = ", i%2 == 0))
			s.clear(placed)
		}
		s.everyEventTold(since)
	})
}

func TestPairSnapshotsThousandsOfDNs(t *testing.T) {
	short.Skip(t)
	if !soak() {
		t.Skip("takes a minute")
	}
	const dns, timeout = 5000, 5 * time.Second // T-Server's request time-out
	var monitored []string
	for i := range dns {
		monitored = append(monitored, fmt.Sprint(10000+i))
	}
	s := newStage(t, SceneOptions{Rate: 20, Agents: 900, Seed: 74, Relay: true, Serve: "any", Monitored: monitored,
		Tune:     func(o *switchsim.Options) { o.Agents += dns }, // stations beyond 900 are numbered from 10000
		Settings: fmt.Sprintf("dn_range {\n from = %q\n to = %q\n}", monitored[0], monitored[dns-1])})
	s.compared(nil)
	s.aligned()
	s.leader().Kill()
	killed := time.Now()
	var clients sync.WaitGroup
	for _, c := range s.TServers {
		clients.Go(func() {
			if err := c.WaitNewEvent(s.ctx, killed.Add(100*time.Millisecond)); err != nil {
				t.Error(err)
				return
			}
			for _, device := range monitored {
				clients.Go(func() { snapshot(s, c, device, timeout) })
			}
		})
	}
	clients.Wait()
	t.Logf("all snapshots were answered %v after the kill", time.Since(killed).Round(time.Millisecond))
	s.recovered()
	s.judge("after the snapshots")
}

func snapshot(s *stage, c *tserver.TServer, device string, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	if err := c.Ask(ctx, "SnapshotDevice", "<snapshotObject>"+device+"</snapshotObject>"); err != nil && !s.t.Failed() {
		s.t.Errorf("%s, DN %s: %v", c.Name(), device, err)
	}
}
