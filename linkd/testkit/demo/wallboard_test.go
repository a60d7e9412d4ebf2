package demo

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

const (
	isLive       = `document.body.dataset.status == "live"`
	statusText   = `document.getElementById("status").textContent`
	totalOffered = `Number(document.querySelector("#totals .offered dd").textContent)`
	missedText   = `document.getElementById("missed").textContent`

	// wholeRows is true if no list ends in the middle of a row.
	wholeRows = `[...document.querySelectorAll("#agents, .callers")].every(list => [...list.children].every(row => {
		const end = list.getBoundingClientRect().bottom, box = row.getBoundingClientRect();
		return box.bottom < end + 2 || box.top > end - 2;
	}))`

	// watchCounts notes every count that falls. A reload would lose the list.
	watchCounts = `(() => {
		const read = () => [...document.querySelectorAll("#totals :is(.offered, .answered, .abandoned) dd, #queues td:nth-child(n+5):nth-child(-n+7)")].map(e => Number(e.textContent));
		let last = read();
		window.fell = [];
		new MutationObserver(() => {
			const now = read();
			if (now.length != last.length || now.some((n, i) => !(n >= last[i]))) fell.push(last + " to " + now);
			last = now;
		}).observe(document.body, {subtree: true, childList: true, characterData: true});
		return last.length;
	})()`
)

// TestPage_Wallboard uses one scene for all cases. PICTURES names a directory that keeps its screenshots.
func TestPage_Wallboard(t *testing.T) {
	s, url := show(t, program(t))
	b := openBrowser(t)
	b.resize(1920, 1080)
	b.open(url + "/wallboard")
	b.until(isLive + " && " + totalOffered + " > 0")
	run := func(name string, f func(*testing.T, *drill.Scene, *browser)) {
		t.Run(name, func(sub *testing.T) {
			b.t = sub
			f(sub, s, b)
		})
		b.t = t
	}
	run("callers", listsCallersUntilCalledBack)
	run("failover", followsTheCluster)
	run("names", showsDisplayNamesAsText)
	run("sizes", fitsATVAndAPhone)
	run("token", asksForAToken)
	run("title", keepsItsStatusBesideALongTitle)
	run("options", namesAWrongOption)
	b.expectNoScriptErrors()
}

func listsCallersUntilCalledBack(t *testing.T, s *drill.Scene, b *browser) {
	const number, other, name = "+49305550123", "+49305550124", "<img src=x><b>caller</b>"
	// The simulated switch has no callers' names, so the browser's responses get one.
	b.eval(fmt.Sprintf(`window.fetch = (real => async (url, init) => {
		const response = await real(url, init);
		if (!url.includes("/v1/ended-calls") || !response.ok) return response;
		const body = await response.json();
		body.calls.filter(c => c.calling == %q).forEach(c => c.calling_name = %q);
		return new Response(JSON.stringify(body), response);
	})(window.fetch)`, other, name))
	for _, caller := range []string{number, other, number} {
		s.Switch.Locked(func() { // or an agent could answer in between
			for _, move := range []switchsim.Move{{Action: "inbound", Device: caller, To: "7000"}, {Action: "clear", Device: caller}} {
				if _, err := s.Switch.Model.Do(move); err != nil {
					t.Error(err)
				}
				s.Switch.Tell()
			}
		})
	}
	b.until(fmt.Sprintf("%[1]s.includes(%[2]q) && %[1]s.includes(%[3]q)", missedText, number+"×2", other+name))
	if n := b.eval(`document.querySelectorAll("#missed :is(img, b)").length`); n != "0" {
		t.Errorf("a caller's name became %s elements", n)
	}
	if _, err := s.Switch.Do(switchsim.Move{Action: "dial", Device: "1901", To: number}); err != nil {
		t.Fatal(err)
	}
	b.until(fmt.Sprintf("!%[1]s.includes(%[2]q) && %[1]s.includes(%[3]q)", missedText, number, other))
}

func showsDisplayNamesAsText(t *testing.T, s *drill.Scene, b *browser) {
	put := func(devices ...*apipb.DeviceInfo) {
		request := connect.NewRequest(&apipb.PutDevicesRequest{Switch: "pbx", Devices: devices})
		if _, err := s.Cluster.Operators()["n1"].PutDevices(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	b.open(b.eval("location.origin + location.pathname")) // the demo's own address names the queues
	b.until(isLive)
	const markup, shown = "<img src=x>", `["agents", "queues"].filter(id => document.getElementById(id).textContent.includes(%q)).length == %d`
	put(&apipb.DeviceInfo{Id: "1001", DisplayName: markup}, &apipb.DeviceInfo{Id: "7000", Kind: "acd", DisplayName: markup})
	b.until(fmt.Sprintf(shown, markup, 2))

	// The later cases and their pictures have ordinary names.
	var devices []*apipb.DeviceInfo
	for i, name := range []string{"Sales", "Support", "Billing"} {
		devices = append(devices, &apipb.DeviceInfo{Id: fmt.Sprint(7000 + i), Kind: "acd", DisplayName: name})
	}
	first := strings.Fields("Ada Ben Carla Dev Elif Femi Greta Hugo Ines Jonas Kira Luis Mei Noor Omar Priya Rosa Sven Tariq Uma Vera Wei Zoë")
	last := strings.Fields("Berg Costa Dubois Haddad Kowalski Müller Novak Okafor Tanaka")
	for i := range 100 {
		devices = append(devices, &apipb.DeviceInfo{Id: fmt.Sprint(1000 + i), DisplayName: first[i%len(first)] + " " + last[i%len(last)]})
	}
	put(devices...)
	b.until(fmt.Sprintf(shown, markup, 0) + ` && [...document.querySelectorAll("#agents .name")].every(e => isNaN(e.textContent))`)
}

func followsTheCluster(t *testing.T, s *drill.Scene, b *browser) {
	if n := b.eval(watchCounts); n != "12" {
		t.Fatalf("the page shows %s counts, want three for each queue and for their total", n)
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	counts := func(condition string) {
		t.Helper()
		b.until(isLive + " && " + condition)
		b.until(isLive + " && " + totalOffered + " > " + b.eval(totalOffered))
	}
	for _, fault := range []string{"kill", "kill", "kill", "freeze"} {
		b.until(isLive + " && (window.used = " + statusText + ", true)")
		status := b.eval("used")
		i := slices.IndexFunc(s.Cluster.Nodes, func(n *drill.Process) bool { return status == "Live from "+n.ID })
		if i < 0 {
			t.Fatalf("the status is %q", status)
		}
		node := s.Cluster.Nodes[i]
		if fault == "kill" {
			node.Kill() // the demo restarts it
		} else {
			check(node.Freeze())
		}
		began := time.Now()
		b.until(fmt.Sprintf("%s && %s != %q", isLive, statusText, status))
		took := time.Since(began)
		if idleMachine() && took > 4*time.Second {
			t.Errorf("the page left %s after %s", node.ID, took)
		}
		counts("true")
		t.Logf("%s %s: %s after %s, %s offered", fault, node.ID, b.eval(statusText), took, b.eval(totalOffered))
		for fault == "kill" && !node.Running() {
			check(sleep(t.Context(), lookEvery))
		}
		check(cmp.Or(node.Thaw(), node.WaitReady(t.Context())))
	}

	for _, n := range s.Cluster.Nodes {
		check(n.Freeze())
	}
	b.until(statusText + `.startsWith("Data is stale")`)
	b.picture(picture(t, "wallboard-stale"))
	for _, n := range s.Cluster.Nodes {
		check(n.Thaw())
	}
	counts("true")
	if fell := b.eval("JSON.stringify(window.fell)"); fell != "[]" {
		t.Errorf("the page was reloaded, or counts fell: %s", fell)
	}

	s.Switch.Locked(s.Switch.Model.Pause)
	defer s.Switch.Locked(s.Switch.Model.Resume)
	const shown = `[...document.querySelectorAll("#totals :is(.waiting, .offered, .answered, .abandoned) dd")].map(e => e.textContent).join(" ")`
	for tries, api := 0, ""; api != b.eval(shown); tries++ {
		if tries > int(patience/lookEvery) {
			t.Fatalf("the page shows %q, and the API has %q", b.eval(shown), api)
		}
		check(sleep(t.Context(), lookEvery))
		api = totals(s, b.eval("new Date(new Date().setHours(0, 0, 0, 0)).toISOString()"))
	}
}

// totals returns the API's waiting, offered, answered and abandoned calls, or the error.
func totals(s *drill.Scene, from string) string {
	response, err := http.Get("http://" + s.Cluster.Nodes[0].App + "/v1/queues?from=" + from)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	var body struct {
		Total struct{ Waiting, Offered, Answered, Abandoned int }
	}
	if err := json.NewDecoder(response.Body).Decode(&body); err != nil {
		return err.Error()
	}
	return strings.Trim(fmt.Sprint(body.Total), "{}")
}

// resize is looks with one pixel per point, because a 4K page takes much CPU time without a GPU.
func (b *browser) resize(width, height int) {
	b.call("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}, nil)
}

func picture(t *testing.T, name string) string {
	return filepath.Join(cmp.Or(os.Getenv("PICTURES"), t.TempDir()), name+".png")
}

func fitsATVAndAPhone(t *testing.T, _ *drill.Scene, b *browser) {
	const page, clipped = "document.documentElement", `[...document.querySelectorAll("#totals div, section, .paged, #queues tr > :first-child")].filter(e => e.scrollWidth > e.clientWidth + 1).length`
	b.until(`document.querySelectorAll("#agents .name").length > 0 && document.querySelectorAll("#plot i").length > 0`)
	for _, size := range []struct {
		name          string
		width, height int
	}{{"phone", 360, 780}, {"tablet", 768, 1024}, {"small-tv", 960, 540}, {"tv", 1920, 1080}} {
		b.resize(size.width, size.height)
		fits := fmt.Sprintf("%s.scrollWidth <= %d && %s == 0", page, size.width, clipped)
		if size.width > size.height {
			fits += fmt.Sprintf(" && %s.scrollHeight <= %d", page, size.height)
			fits += " && " + wholeRows + ` && document.querySelector("#agents .name").clientHeight > 0`
		}
		b.until(isLive + " && " + fits)
		b.picture(picture(t, "wallboard-"+size.name))
	}
	// An agent's tile that does not fit comes into view without a mouse.
	b.until(`(list => list.scrollHeight <= list.clientHeight || list.scrollTop > 0)(document.getElementById("agents"))`)
}

func asksForAToken(t *testing.T, _ *drill.Scene, b *browser) {
	if address := b.eval("location.href"); strings.Contains(address, "token") {
		t.Errorf("the address shows the token: %s", address)
	}
	token := b.eval(`localStorage.getItem("holdline-wallboard-token")`)
	enter := func(token string) {
		b.until(`!document.getElementById("login").hidden`)
		b.eval(fmt.Sprintf(`(document.getElementById("token").value = %q, document.querySelector("#login button").click())`, token))
	}
	b.eval(`document.getElementById("logout").click()`)
	enter("holdline_wrong")
	b.until(statusText + `.includes("the token is invalid or incomplete")`)
	enter(token)
	b.until(isLive + " && " + totalOffered + " > 0")
}

func keepsItsStatusBesideALongTitle(t *testing.T, _ *drill.Scene, b *browser) {
	b.eval(fmt.Sprintf("location.search = %q", "title="+strings.Repeat("Customer+service+", 12)))
	b.until(isLive + ` && document.getElementById("title").textContent.startsWith("Customer")`)
	for _, size := range [][2]int{{360, 780}, {1920, 1080}} {
		b.resize(size[0], size[1])
		b.until(inWindow(`document.getElementById("status")`) + ` && document.querySelector("header").clientHeight < innerHeight / 8`)
		b.picture(picture(t, fmt.Sprint("wallboard-long-title-", size[0])))
	}
}

func namesAWrongOption(_ *testing.T, _ *drill.Scene, b *browser) {
	for query, want := range map[string]string{
		"switch=pbx&queue=7001": "Live from", "switch=west": `"west"`, "queue=7999": "7999", "threshold=soon": "threshold", "colour=red": `"colour"`,
	} {
		b.eval(fmt.Sprintf("location.search = %q", query))
		b.until(fmt.Sprintf("location.search == %q && %s.includes(%q)", "?"+query, statusText, want))
	}
}
