package drill

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

// islandNumbers is where the callers' numbers start. A caller's number says when it called.
const islandNumbers = 5560000

// TestRealAsteriskIsland cuts a site off for CUT_SECONDS (60) while two Asterisks have calls. The site's
// router must go on routing, and afterwards one stream of both switches must have one record for each caller.
func TestRealAsteriskIsland(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	t.Cleanup(cancel)
	west, east := startSite(ctx, t), startSite(ctx, t)
	cluster := startSites(ctx, t, west.pbx, east.pbx)
	island := cluster.Nodes[1]
	newExampleRouter(t, "-nodes", island.CSTA["cti"], "-agents", "2004,2005")
	stream := readAllSwitches(ctx, t, cluster.Nodes[0])

	dialled := 0
	dial := func(d time.Duration) (first, last int) {
		first = dialled + 1
		for end := time.Now().Add(d); time.Now().Before(end) && sleep(ctx, 500*time.Millisecond) == nil; {
			dialled++
			west.pbx.Phones["carrier"].CallAs(fmt.Sprint(islandNumbers+dialled), "6000")
			east.pbx.Phones["carrier"].CallAs(fmt.Sprint(islandNumbers+dialled), "1004")
		}
		return first, dialled
	}
	const crossing = 12 * time.Second // in which an island forms or heals, and its router returns
	dial(5 * time.Second)
	must(t, island.CutOff(true))
	formingFrom, _ := dial(crossing)
	aloneFrom, aloneTo := dial(time.Duration(fromEnvironment("CUT_SECONDS", 60))*time.Second - crossing)
	must(t, island.CutOff(false))
	_, healingTo := dial(crossing)
	dial(5 * time.Second)

	const margin = 4 // callers whom the router still greets when the partition heals
	for n := aloneFrom; n <= aloneTo-margin; n++ {
		if dn := west.reachedBy(n); dn != "1004" && dn != "1005" {
			t.Errorf("caller %d reached %q on the island, want one of the router's agents", n, dn)
		}
	}
	for name, site := range map[string]*pbxSite{"pbx": west, "east": east} {
		callers, missing := awaitLogs(ctx, t, site.pbx), 0
		for _, c := range callers {
			var n int
			_, _ = fmt.Sscan(c.Number, &n) // 0 makes the call an unexcused one
			n -= islandNumbers
			excused := site == west && (formingFrom <= n && n < aloneFrom || aloneTo < n && n <= healingTo) && stream.hadReset(name)
			switch records := stream.await(ctx, name, c.ID, excused); {
			case len(records) == 0 && excused:
				missing++
			case len(records) != 1:
				t.Errorf("%s: caller %d has the records %s", name, n, asJSON(records))
			case !records[0].Gap && records[0].AnsweredBy != site.reachedBy(n):
				t.Errorf("%s: caller %d reached %s, and has the record %s", name, n, site.reachedBy(n), asJSON(records[0]))
			}
		}
		t.Logf("%s: %d callers, %d of them without a record while the island formed or healed", name, len(callers), missing)
	}
	if _, err := readReport(ctx, cluster.Nodes[0]); err != nil { // no call is stuck
		t.Error(err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pbxSite is an Asterisk whose phones answer each call, and hang up after a few seconds.
type pbxSite struct {
	pbx     *asterisktest.PBX
	reached sync.Map // a caller's number → the DN that answered
}

func startSite(ctx context.Context, t *testing.T) *pbxSite {
	program := os.Getenv("ASTERISK")
	if program == "" {
		t.Skip("ASTERISK names no Asterisk")
	}
	dialplan, err := os.ReadFile("../../../docs/deploy/asterisk/holdline.conf")
	must(t, err)
	s := new(pbxSite)
	s.pbx, err = asterisktest.NewSite(program, asterisktest.CallCentre(), t.Errorf)
	must(t, err)
	t.Cleanup(s.pbx.Close)
	must(t, s.pbx.AddCallCentre())
	must(t, s.pbx.AddRouting(dialplan))
	for _, dn := range []string{"1000", "1004", "1005"} {
		s.pbx.Station(dn).Ring = func(l *asterisktest.Leg) {
			_, uri, _ := strings.Cut(l.Header("from"), "<sip:")
			number, _, _ := strings.Cut(uri, "@")
			s.reached.Store(number, dn)
			l.Take()
			_ = sleep(ctx, 3*time.Second)
			l.HangUp()
		}
	}
	must(t, s.pbx.Start(ctx))
	return s
}

func (s *pbxSite) reachedBy(caller int) string {
	dn, _ := s.reached.Load(fmt.Sprint(islandNumbers + caller))
	text, _ := dn.(string)
	return text
}

// startSites starts a cluster whose switch pbx has the second node as its island. The same DNs exist on
// the switch east, and each node's application listener serves both.
func startSites(ctx context.Context, t *testing.T, west, east *asterisktest.PBX) *Cluster {
	dir := t.TempDir()
	login, err := fixture.AsteriskSettings(dir, asterisktest.User, asterisktest.Secret)
	must(t, err)
	routing := strings.Replace(login, "asterisk {\n", fmt.Sprintf("asterisk {\nprompts = [\"welcome=%s\"]\nvariables = [\"TICKET\"]\n", west.Prompt()), 1)
	c, err := newCluster(SceneOptions{
		Linkd: linkd, Dir: dir, Agents: 6, Serve: "any", Listeners: []string{"cti"}, Apps: true, Sites: true,
		Settings: routing + "site = \"west\"\nisland = \"n2\"\n",
		Extra: fmt.Sprintf(`switch "east" {
  %s
  link "e" { address = %q }
  dn "1004" {}
}
client "all" {
  addresses = ["127.0.0.1"]
  switches  = ["*"]
}
`, login, east.AMI),
	}, []string{west.AMI})
	must(t, err)
	for _, n := range c.Nodes {
		text, err := os.ReadFile(n.Config)
		must(t, err)
		head := fmt.Sprintf("address   = %q\n", n.App)
		must(t, os.WriteFile(n.Config, []byte(strings.Replace(string(text), head+`  switch    = "pbx"`, head+`switches = ["*"]`, 1)), 0o600))
	}
	t.Cleanup(func() {
		if c.Stop(); t.Failed() {
			(&stage{t: t}).showLogs(dir)
		}
	})
	must(t, c.Start(ctx))
	return c
}

// switchesStream collects what one stream says of all switches.
type switchesStream struct {
	mu     sync.Mutex
	ended  []*appevent.Call
	resets []string // the switches that had an outage
}

// readAllSwitches follows a node's stream until the test ends, and returns once it has a place in both journals.
func readAllSwitches(ctx context.Context, t *testing.T, n *Process) *switchesStream {
	s, opened := new(switchesStream), make(chan struct{})
	open := sync.OnceFunc(func() { close(opened) })
	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	t.Cleanup(func() { stop(); running.Wait() })
	running.Go(func() {
		defer open()
		for cursor := ""; sleep(ctx, 50*time.Millisecond) == nil; {
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.App+"/v1/events?after="+cursor, nil) // the URL is valid
			response, err := n.cluster.HTTP.Do(request)
			if err != nil {
				continue
			}
			for lines, id := bufio.NewScanner(response.Body), ""; lines.Scan(); {
				switch field, value, _ := strings.Cut(lines.Text(), ": "); field {
				case "id":
					id = value
				case "data":
					if cursor = id; strings.Contains(cursor, appevent.CursorSeparator) {
						open()
					}
					s.add(value)
				}
			}
			response.Body.Close()
		}
	})
	<-opened
	return s
}

func (s *switchesStream) add(data string) {
	var e appevent.Event
	_ = json.Unmarshal([]byte(data), &e) // a damaged event shows as a missing record
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case e.Type == appevent.Ended:
		s.ended = append(s.ended, e.Call)
	case e.Reason == appevent.ReasonOutage:
		s.resets = append(s.resets, e.Switch)
	}
}

func (s *switchesStream) hadReset(sw string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.resets, sw)
}

// await returns the records of a switch that have one of its call IDs. It waits for the first, unless
// there need be none.
func (s *switchesStream) await(ctx context.Context, sw, id string, optional bool) (records []*appevent.Call) {
	for end := time.Now().Add(5 * time.Second); ; {
		s.mu.Lock()
		records = slices.DeleteFunc(slices.Clone(s.ended), func(c *appevent.Call) bool { return c.Switch != sw || !slices.Contains(c.SwitchCallIDs, id) })
		s.mu.Unlock()
		if len(records) > 0 || optional || time.Now().After(end) || sleep(ctx, 100*time.Millisecond) != nil {
			return records
		}
	}
}
