package demo

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/switchsim"
)

// desk is the agent's page in a browser.
type desk struct{ *browser }

func buttonWith(label string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("button")].find(b => b.textContent == %q && b.checkVisibility() && !b.disabled)`, label)
}

// press waits for a button, and clicks it.
func (d desk) press(labels ...string) {
	d.t.Helper()
	for _, label := range labels {
		d.until(fmt.Sprintf("(b => Boolean(b && !b.click()))(%s)", buttonWith(label)))
	}
}

// pressWith enters a number once a button is offered, and clicks that.
func (d desk) pressWith(number, label string) {
	d.t.Helper()
	d.until("Boolean(" + buttonWith(label) + ")")
	d.eval(fmt.Sprintf("document.getElementById('number').value = %q", number))
	d.press(label)
}

// shows waits until the text of an element matches a regular expression.
func (d desk) shows(id, pattern string) {
	d.t.Helper()
	d.until(fmt.Sprintf("new RegExp(%q, 's').test(document.getElementById(%q).innerText)", pattern, id))
}

// fits checks the page at a phone's and a desktop's width. It saves pictures if PICTURES names a directory.
func (d desk) fits(name string) {
	d.t.Helper()
	for width, scheme := range map[int]string{360: "light", 1100: "dark"} {
		d.looks(width, 800, scheme)
		d.expect(fmt.Sprintf("document.documentElement.scrollWidth <= %d", width))
		if dir := os.Getenv("PICTURES"); dir != "" {
			d.picture(filepath.Join(dir, fmt.Sprintf("agent-%s-%d.png", name, width)))
		}
	}
}

// loseOwnSite loses the site of the page's node, and returns that node's ID.
func (d desk) loseOwnSite(s *drill.Scene, url string) string {
	d.t.Helper()
	id := strings.TrimPrefix(d.eval("document.getElementById('status').textContent"), "Connected to ")
	site := siteFaults[slices.IndexFunc(s.Cluster.Nodes, func(n *drill.Process) bool { return n.ID == id })]
	for {
		response, err := http.Post(url+"/demo/"+site, "", nil)
		must(d.t, err)
		must(d.t, response.Body.Close())
		if response.StatusCode != http.StatusConflict { // the demo has not seen a leader yet
			return id
		}
		must(d.t, sleep(d.t.Context(), lookEvery))
	}
}

// noteAccepted makes the page list the bodies of its successful requests in accepted.
const noteAccepted = `(send => {
	window.accepted = [];
	fetch = (url, init) => send(url, init).then(response => (response.ok && init.body && accepted.push(init.body), response));
})(fetch)`

func TestPage_AgentsDayOutlastsASite(t *testing.T) {
	const markup = `<img src=x onerror="document.title='ran'">`
	// The queue's own callers would interrupt the script.
	s, url := showScene(t, drill.SceneOptions{Linkd: buildLinkd(t), Agents: 10, Rate: 1e-9, Timing: "wan"})
	d := desk{openBrowser(t)}
	d.open(url + "/agent")
	d.shows("state", "^Logged off$")
	d.eval(noteAccepted)
	d.press("Log on to Sales")
	d.shows("queues", "^Sales$")
	d.press("Ready")
	d.shows("calls", `Incoming call.*\+14155550100.*Ticket\s+48210`)
	d.fits("ringing")
	d.press("Answer", "Hold")
	d.shows("calls", "On hold")
	d.press("Resume")
	d.shows("calls", "Connected")
	_, err := s.Switch.Do(switchsim.Move{Action: "data", Device: deskDN, User: markup})
	must(t, err)
	d.until(fmt.Sprintf("document.querySelector('#calls dd:last-child').textContent == %q", markup))
	d.expect("!document.querySelector('#calls img')")
	d.pressWith("0900123", "Transfer")
	d.shows("problem", "Transfer failed: the destination is neither a DN nor in the token's destinations")
	d.fits("talking")

	lost := d.loseOwnSite(s, url)
	d.press("4", "2", "#")
	d.until(fmt.Sprintf("/^Connected to (?!%s)/.test(document.getElementById('status').textContent)", lost))
	d.shows("calls", `Connected.*\+14155550100.*Ticket\s+48210`)
	// A digit that went to the lost site's link has an unknown outcome.
	d.until(`accepted.map(body => JSON.parse(body).digits ?? "").join("") == "42#" || /may or may not/.test(document.getElementById("problem").textContent)`)

	d.eval("document.getElementById('reason').value = 'Lunch'")
	d.press("Pause")
	d.shows("state", "^Paused")
	d.expect(`accepted.includes('{"state":"not_ready","reason":"Lunch"}')`)
	d.pressWith("1001", "Consult")
	d.shows("calls", "On hold.*Connected.*Ben")
	d.fits("consulting")
	d.press("Swap")
	d.shows("calls", "Connected.*On hold.*Ben")
	d.press("Swap")
	d.shows("calls", "On hold.*Connected.*Ben")
	d.press("Back to the held call")
	d.until("document.querySelectorAll('#calls li').length == 1")
	d.pressWith("1002", "Consult")
	d.shows("calls", "On hold.*Connected.*Chloé")
	d.press("Complete transfer")
	d.shows("calls", "^$")

	d.pressWith("+1 555 123 4567", "Call")
	d.shows("calls", `Connected.*\+15551234567`)
	d.press("Hang up")
	d.shows("calls", "^$")
	d.press("Log off")
	d.shows("state", "^Logged off$")
	d.expect("document.getElementById('problem').hidden")
	d.expectNoScriptErrors()
}
