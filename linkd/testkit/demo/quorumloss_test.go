package demo

import (
	"fmt"
	"maps"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
)

// openViews has every view open in a tab of its own, so that one outage tests them all.
type openViews struct {
	// views are on the port of n1, by name. The browser does not trust the other nodes' certificates.
	views map[string]*browser
	// dialog is one of views, and has a confirmation open. In each of the others, text is selected.
	dialog *browser
	// proxied is the overview behind the demo's proxy.
	proxied, demo, wallboard *browser
}

func openAllViews(t *testing.T, s *drill.Scene, demoURL string) *openViews {
	token, err := s.Cluster.Operators()["n1"].CreateToken(t.Context(), connect.NewRequest(&apipb.CreateTokenRequest{Name: "ada", Role: "operator", Days: 1}))
	must(t, err)
	first := startBrowser(t)
	o := &openViews{views: map[string]*browser{}, demo: first, proxied: first.newTab(), wallboard: first.newTab()}
	o.demo.open(demoURL)
	o.proxied.open(demoURL + "/cluster")
	o.wallboard.open(demoURL + "/wallboard")
	o.demo.until("!transfer.disabled")
	o.demo.selectText("#agents b")

	// The browser keeps an exception for a certificate by host name, and knows the other nodes as 127.0.0.1.
	_, port, _ := net.SplitHostPort(s.Cluster.Nodes[0].API)
	views := []struct{ name, address, selected string }{
		{"overview", "", "#nodes h2"}, {"node", "node/n1", "h1"}, {"calls", "calls", "th"}, {"call", "call/" + o.demo.eval(yourCall), "h1"},
		{"dns", "dns", "td a"}, {"dn", "dn/pbx/1001", "h1"}, {"clients", "clients", "td"}, {"history", "history", "h2"},
		{"audit", "audit", "td"}, {"ended", "ended", ".filters a"}, {"dialog", "", ""},
	}
	for _, v := range views {
		b := first.newTab()
		b.open("https://localhost:" + port + "/#" + v.address)
		if len(o.views) == 0 {
			b.acceptCertificate()
		}
		o.views[v.name] = b
	}
	for _, b := range o.views {
		b.signIn(token.Msg.Token)
	}
	for _, v := range views {
		if v.selected != "" {
			o.views[v.name].selectText("#view " + v.selected)
		}
	}
	o.dialog = o.views["dialog"]
	o.dialog.until("(" + button("n3", "Drain") + ".click(), sure.open)")
	o.awaitCurrent()
	return o
}

// acceptCertificate leaves Chromium's certificate warning. Until that page has loaded, its link has no handler,
// and a click is an error in the console.
func (b *browser) acceptCertificate() {
	b.t.Helper()
	const link = `document.getElementById("proceed-link")`
	b.until(`document.readyState == "complete" && ` + link + ` != null`)
	b.eval(link + ".click()")
	b.until("who.open")
}

func (b *browser) selectText(selector string) {
	b.t.Helper()
	b.until(fmt.Sprintf(`(getSelection().selectAllChildren(document.querySelector(%q)), window.selected = getSelection().toString()) != ""`, selector))
}

const keepsSelection = `getSelection().toString() == selected`

func (o *openViews) awaitCurrent() {
	for _, b := range o.views {
		b.until(isCurrent + ` && document.title == "Holdline"`)
	}
	o.views["overview"].until(`view.querySelector("button") != null && /Healthy|in service/i.test(verdict.innerText)`)
	o.dialog.until(`sure.open && !sure.querySelector(".does").disabled && sure.querySelector(".notice").hidden`)
	o.proxied.until(isCurrent)
	o.demo.until(isCurrent + ` && said.innerText.includes(" calls")`)
	o.wallboard.until(isLive)
}

// awaitWarning checks that each of the views on n1 has a freshness level, and a notice with a text.
func (o *openViews) awaitWarning(level, notice string) {
	for _, b := range o.views {
		b.until(warns(level, notice))
		b.expect(`document.title != "Holdline" && !view.querySelector("button") && !view.innerText.includes("Healthy")`)
		b.expect(`[...view.children].some(e => getComputedStyle(e).filter.includes("grayscale"))`)
		if b != o.dialog {
			b.expect(keepsSelection)
		}
	}
	o.dialog.until(fmt.Sprintf(`sure.querySelector(".does").disabled && sure.innerText.includes(%q)`, notice))
}

// awaitQuorumLoss checks the pages that reach a surviving node by themselves.
func (o *openViews) awaitQuorumLoss() {
	o.proxied.until(warns("stale", "No leader") + ` && verdict.innerText.startsWith("No leader")`)
	o.demo.until(warns("stale", "No leader") + ` && said.innerText.startsWith("No leader") && !document.querySelector("main button:enabled")`)
	o.demo.expect(keepsSelection)
	o.wallboard.until(statusText + `.startsWith("Data is stale")`)
}

// photograph saves each tab at a desktop's and a phone's width, if PICTURES names a directory.
func (o *openViews) photograph(t *testing.T, fault string) {
	if os.Getenv("PICTURES") == "" {
		return
	}
	tabs := map[string]*browser{"demo": o.demo, "wallboard": o.wallboard}
	maps.Copy(tabs, o.views)
	for _, size := range [][2]int{{360, 780}, {1100, 780}} {
		for _, b := range tabs {
			b.resize(size[0], size[1])
		}
		o.views["overview"].until(`document.body.dataset.freshness == "unknown" || view.querySelector(".topology svg").clientWidth == view.clientWidth`)
		for name, b := range tabs {
			b.call("Page.bringToFront", nil, nil)
			b.picture(picture(t, fmt.Sprintf("%s-%s-%d", fault, name, size[0])))
		}
	}
}

func TestPage_EveryViewShowsAQuorumLoss(t *testing.T) {
	s, url := showScene(t, drill.SceneOptions{Linkd: buildLinkd(t), Sites: true, Agents: 12, Rate: 0.3})
	n1, n2, n3 := s.Cluster.Nodes[0], s.Cluster.Nodes[1], s.Cluster.Nodes[2]
	o := openAllViews(t, s, url)

	t.Log("the page's node is frozen, and so is the leader")
	second, err := s.Cluster.Leader(t.Context())
	must(t, err)
	if second == n1 {
		second = n2
	}
	freeze(t, s, []*drill.Process{n1, second}, func() {
		o.awaitWarning("unknown", "No response from n1")
		o.views["overview"].expect(`verdict.innerText == "Status unknown"`)
		o.views["calls"].expect(fmt.Sprintf(`[...trouble.querySelectorAll("a")].some(a => a.href == "https://%s/#calls")`, n3.API))
		o.awaitQuorumLoss()
		o.photograph(t, "lost")
	})
	o.awaitCurrent()

	t.Log("the page's node survives")
	freeze(t, s, []*drill.Process{n2, n3}, func() {
		o.awaitWarning("stale", "No leader: showing the state of n1 at")
		o.views["overview"].until(`verdict.innerText.startsWith("No leader")`)
		o.awaitQuorumLoss()
		o.photograph(t, "surviving")
	})
	o.awaitCurrent()

	t.Log("all voters are partitioned")
	must(t, n1.CutOff(true))
	must(t, n2.CutOff(true))
	o.awaitWarning("stale", "No leader")
	o.awaitQuorumLoss()

	t.Log("only the page's node is partitioned")
	must(t, n2.CutOff(false))
	o.proxied.until(isCurrent)
	o.demo.until(isCurrent + ` && said.innerText.startsWith("Degraded")`)
	o.awaitWarning("stale", "showing the state of n1")
	must(t, n1.CutOff(false))
	o.awaitCurrent()
	o.demo.expectNoScriptErrors()
}

// freeze stops two voters during a function, and checks that no failover understates the outage.
func freeze(t *testing.T, s *drill.Scene, nodes []*drill.Process, during func()) {
	t.Helper()
	before := leaderStatus(t, s).Applied.Term
	for _, n := range nodes {
		must(t, n.Freeze())
		defer n.Thaw()
	}
	frozen := time.Now()
	during()
	outage := time.Since(frozen)
	for _, n := range nodes {
		must(t, n.Thaw())
	}
	awaitStatus(t, s, "the switch is served again", func(r *apipb.StatusResponse) bool {
		return r.Applied.TimeMs > frozen.Add(outage).UnixMilli() && r.Ready && r.Switches[0].Status == "normal"
	})
	r, err := s.Cluster.Operators()["n1"].Failover(t.Context(), connect.NewRequest(&apipb.FailoverRequest{History: true}))
	must(t, err)
	for _, f := range r.Msg.History {
		if f.Term > before {
			t.Logf("after an outage of %s: %s", outage, strings.TrimSpace(f.String()))
			// A heartbeat can still be in flight at the freeze. The pause is 0 until the link is claimed.
			began, pause := time.UnixMilli(f.BeganMs), time.Duration(f.PauseUs)*time.Microsecond
			if began.After(frozen.Add(outage/2)) || pause != 0 && began.Add(pause).Before(frozen.Add(outage)) {
				t.Errorf("the failover omits the outage")
			}
			return
		}
	}
	t.Logf("the leader outlasted an outage of %s", outage)
}

func leaderStatus(t *testing.T, s *drill.Scene) *apipb.StatusResponse {
	t.Helper()
	r, err := s.Cluster.Operators()["n1"].Status(t.Context(), connect.NewRequest(new(apipb.StatusRequest)))
	must(t, err)
	return r.Msg
}
