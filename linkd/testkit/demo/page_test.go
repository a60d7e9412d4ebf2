package demo

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
)

// program returns linkd for a test that is not in the short set.
func program(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("not in the short set of browser tests")
	}
	return buildLinkd(t)
}

func buildLinkd(t *testing.T) string {
	t.Helper()
	chromium(t)
	if dir := os.Getenv("HOLDLINE_BIN"); dir != "" {
		return filepath.Join(dir, "linkd")
	}
	name := filepath.Join(t.TempDir(), "linkd")
	if out, err := exec.Command("go", "build", "-o", name, "github.com/holdline/holdline/cmd/linkd").CombinedOutput(); err != nil {
		t.Fatalf("build linkd: %v\n%s", err, out)
	}
	return name
}

// show runs the demo, and gives its page's address.
func show(t *testing.T, linkd string) (s *drill.Scene, url string) {
	t.Helper()
	return showScene(t, drill.SceneOptions{Linkd: linkd})
}

func showScene(t *testing.T, o drill.SceneOptions) (s *drill.Scene, url string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s = stage(t, o, func(ctx context.Context, s *drill.Scene) error { return Show(ctx, s, l, t.Output()) })
	return s, "http://" + l.Addr().String()
}

// stage runs what stands behind the demo, and then does on it what do does until the test ends.
func stage(t *testing.T, options drill.SceneOptions, do func(context.Context, *drill.Scene) error) (s *drill.Scene) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	scene, over := make(chan *drill.Scene, 1), make(chan error, 1)
	options.Protocol = drill.CSTA
	o := drill.DevOptions{Out: t.Output(), SceneOptions: options}
	Calm(&o.SceneOptions)
	o.Rate, o.Agents = cmp.Or(options.Rate, o.Rate), cmp.Or(options.Agents, o.Agents)
	o.Show = func(ctx context.Context, s *drill.Scene) error {
		scene <- s
		return do(ctx, s)
	}
	go func() { over <- drill.Dev(ctx, o) }()
	t.Cleanup(func() {
		cancel()
		if err := <-over; err != nil {
			t.Error(err)
		}
	})
	select {
	case s = <-scene:
	case err := <-over:
		over <- nil
		t.Fatal(err)
	}
	t.Cleanup(func() { logErrors(t, s) })
	return s
}

// logErrors shows the errors in the nodes' logs if a test has failed.
func logErrors(t *testing.T, s *drill.Scene) {
	if !t.Failed() {
		return
	}
	for _, n := range s.Cluster.Members() {
		text, _ := os.ReadFile(n.Log) // a node that has not started has none
		for line := range strings.Lines(string(text)) {
			if strings.Contains(strings.ToLower(line), "error]") {
				t.Log(n.ID, strings.TrimSpace(line))
			}
		}
	}
}

// idleMachine reports whether to check the budgets that other work on the machine can break.
func idleMachine() bool { return os.Getenv("HOLDLINE_IDLE") != "" }

// yourCall is an expression for the ID of the call that the page's timer shows.
const yourCall = `fetch("/demo/look").then(r => r.json()).then(l => l.you.call)`

// callBegan returns when a live call began, in Unix milliseconds.
func callBegan(t *testing.T, s *drill.Scene, id string) int64 {
	t.Helper()
	calls, err := drill.AllCalls(t.Context(), s.Cluster.Operators()["n1"])
	for _, c := range calls {
		if strconv.FormatUint(c.Id, 10) == id {
			return c.BeganMs
		}
	}
	t.Fatalf("call %q is not among the %d calls of n1: %v", id, len(calls), err)
	return 0
}

var wentOn = regexp.MustCompile(`^(Next event|Cleared) after ([0-9.]+) s; \d+ calls, 0 lost, 0 stuck$`)

// Each button again and again: everything goes on, your caller's timer runs, and the console has
// nothing to say.
func TestPage_BreaksWhatItSays(t *testing.T) {
	linkd := program(t)
	s, url := show(t, linkd)
	b := openBrowser(t)
	b.open(url)
	times := 20
	if n, err := strconv.Atoi(os.Getenv("ROUNDS")); err == nil {
		times = n
	}
	b.until(`document.querySelector("#you .timer").textContent > "0:02"`)
	began := callBegan(t, s, b.eval(yourCall))
	for i := range times {
		for _, what := range []string{"east", "west", "north", "kill", "link", "forget", "freeze"} {
			button := `document.querySelector("[data-break=` + what + `]")`
			b.until("!" + button + ".disabled")
			b.eval(button + ".click()")
			b.until(`!` + button + `.disabled && / after /.test(said.textContent) && / 0 lost, 0 stuck/.test(said.textContent)`)
			text := strings.TrimSpace(b.eval("said.textContent"))
			t.Logf("%d %s: %s", i+1, what, text)
			m := wentOn.FindStringSubmatch(text)
			if m == nil {
				t.Fatalf("%s: the page says %q", what, text)
			}
			if took, _ := strconv.ParseFloat(m[2], 64); idleMachine() && what == "kill" && took > 2 {
				t.Errorf("after the kill %s s passed until the next event", m[2])
			}
		}
	}
	// The timer still counts from the start of the call. A slow page catches up; a restarted timer never does.
	const seconds = `document.querySelector("#you .timer").textContent.split(":").reduce((sum, part) => 60*sum + Number(part), 0)`
	b.until(fmt.Sprintf("Math.abs(%s - (Date.now() - %d)/1000) <= 2", seconds, began))
	if errs := b.complaints(); len(errs) > 0 {
		t.Errorf("the console has %d errors, first: %s", len(errs), errs[0])
	}
}

// What the page counts is what linkctl says.
func TestPage_CountsAsLinkctl(t *testing.T) {
	s, url := show(t, program(t))
	b := openBrowser(t)
	b.open(url)
	b.until("/[1-9][0-9]* calls, 0 lost, 0 stuck/.test(said.textContent)")
	s.Switch.Locked(s.Switch.Model.Pause)
	var status, page string
	for deadline := time.Now().Add(time.Minute); status == "" || status == "0" || page != status; time.Sleep(lookEvery) {
		if time.Now().After(deadline) {
			t.Fatalf("linkctl counts %s calls, the page %q", status, page)
		}
		r, err := s.Cluster.Operators()["n1"].Status(t.Context(), connect.NewRequest(&apipb.StatusRequest{}))
		if err != nil {
			t.Fatal(err)
		}
		status = strconv.FormatUint(r.Msg.Calls, 10)
		page = strings.TrimSuffix(regexp.MustCompile(`\d+ calls`).FindString(b.eval("said.textContent")), " calls")
	}
}

// The page of a node: closed to whoever has no token, unimpressed by what a switch says, and alive
// when its node dies.
func TestPage_OfANode(t *testing.T) {
	s, _ := show(t, program(t))
	const markup = `<img src=x onerror="document.title='broken'">`
	put := &apipb.PutDevicesRequest{Switch: "pbx", Devices: []*apipb.DeviceInfo{{Id: markup, Site: markup}}}
	if r, err := s.Cluster.Operators()["n1"].PutDevices(t.Context(), connect.NewRequest(put)); err != nil || r.Msg.Created != 1 {
		t.Fatal(r, err)
	}
	r, err := s.Cluster.Operators()["n1"].CreateToken(t.Context(), connect.NewRequest(&apipb.CreateTokenRequest{Name: "ada", Role: "reader", Days: 1}))
	if err != nil {
		t.Fatal(err)
	}
	b := openBrowser(t)
	b.open("https://" + s.Cluster.Nodes[0].API + "/#calls")
	b.until("who.open")
	if text := b.eval("document.body.innerText + view.innerHTML"); strings.Contains(text, "+1") {
		t.Errorf("without a token the page shows %s", text)
	}
	b.signIn(r.Msg.Token)
	b.until(`view.innerText.includes("+1900")`)
	b.eval(`location.hash = "dns/%3Cimg"`)
	b.until(`view.innerText.includes("<img src=x onerror=")`)
	if b.eval(`document.title == "Holdline" && !view.querySelector("img")`) != "true" {
		t.Error("what a switch says becomes markup")
	}
	b.eval(`location.hash = ""`)
	b.until(`/Healthy/.test(view.innerText) && view.querySelectorAll(".topology .node").length == 5`)
	for name, width := range map[string]int{"overview": 1100, "overview-phone": 360} {
		b.resize(width, 900)
		b.until(`view.querySelector(".topology svg").clientWidth == view.clientWidth`)
		b.picture(picture(t, name))
	}
	if text := b.eval("view.innerText"); strings.Contains(text, "Drain") {
		t.Errorf("a reader is offered to change something: %s", text)
	}
	s.Cluster.Nodes[0].Kill()
	killed := time.Now()
	b.until(`/n1.*(unreachable|refused)/i.test(view.innerText)`)
	if took := time.Since(killed); idleMachine() && took > 4*time.Second {
		t.Errorf("the page went on after %s", took)
	}
}

// A call that was transferred after a failover: what the switch said and what each T-Server was
// told, in order, though the node that told the beginning is gone.
func TestPage_OfACall(t *testing.T) {
	_, url := show(t, program(t))
	b := openBrowser(t)
	b.open(url)
	b.until(`!transfer.disabled`)
	id := b.eval(yourCall)
	b.eval(`document.querySelector("[data-break=kill]").click()`)
	b.until(`!document.querySelector("[data-break=kill]").disabled`)
	b.eval(`transfer.click()`)
	b.until(`/^Transferred/.test(note.textContent)`)
	b.open(url + "/cluster#call/" + id)
	b.until(`document.querySelectorAll(".diagram .message").length > 0`)
	told := b.eval(`[...document.querySelectorAll(".diagram text:not(.time)")].map(e => e.textContent).join("\n")`)
	rest := told
	for _, want := range []string{
		"Delivered 1900", "Delivered 1900", "Delivered 1900", "Established 1900", "Established 1900", "Established 1900", // the switch, and two T-Servers
		"Failover to", "SingleStepTransferCall 1900", "Transfered 1900", "Transfered 1900", "Transfered 1900",
	} {
		_, after, ok := strings.Cut(rest, want)
		if !ok {
			t.Fatalf("%q is missing, or in the wrong place:\n%s", want, told)
		}
		rest = after
	}
}

// The demo draws a lost site and the new path, and its bar has the measured length.
func TestPage_Picture(t *testing.T) {
	_, url := show(t, program(t))
	b := openBrowser(t)
	b.looks(1100, 676, "light")
	b.open(url)
	b.until(`parseInt(said.children[1].textContent) >= 50`)
	b.eval(`document.querySelector("[data-break=east]").click()`)
	b.until(`/^Next event after [0-9.]+ s; \d+ calls, 0 lost, 0 stuck/.test(said.textContent)`)
	b.until(`drawing.querySelector(".site.down")?.textContent == "east" && /link a down, link b active/.test(drawing.querySelector("svg").ariaLabel)`)
	b.until(`parseFloat(ours.textContent) > 0`)
	b.until(fmt.Sprintf(boxesInSite, "east") + `.includes("e1, lost")`)
	b.until(fmt.Sprintf(boxesInSite, "west") + `.includes("e2, edge")`)
	t.Log(b.eval("said.textContent + why.textContent + ours.textContent"))
	name := picture(t, "demo")
	b.picture(name)
	const widthOf = `document.querySelector(".bar.%s").getBoundingClientRect().width`
	b.until(fmt.Sprintf("Math.abs("+widthOf+" - Math.max(1, "+widthOf+" * parseFloat(ours.textContent) / 150)) < 0.3", "ours", "theirs"))
	if info, err := os.Stat(name); err != nil || info.Size() < 50_000 {
		t.Errorf("the picture is empty: %v, %v", info, err)
	}
	b.looks(360, 800, "light")
	if width := b.eval(`document.documentElement.scrollWidth`); width != "360" {
		t.Errorf("on a phone of 360 px, the page is %s px wide", width)
	}
	b.until(`drawing.querySelector("svg").clientWidth < 360`)
	b.picture(picture(t, "demo-phone"))
}
