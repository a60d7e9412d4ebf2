package demo

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// browser is one tab of a headless Chromium, driven by its DevTools protocol over a pipe:
// a library for that would be the project's largest dependency.
type browser struct {
	t    *testing.T
	page string // the session's ID
	*devTools
}

// devTools is the connection that a browser's tabs share.
type devTools struct {
	to io.Writer

	mu      sync.Mutex
	last    int
	answers map[int]chan said
	errors  []string // of the console
}

type said struct {
	ID     int
	Method string
	Params json.RawMessage
	Result json.RawMessage
	Error  *struct{ Message string }
}

// chromium finds the browser. It skips the test unless browser tests are enabled.
func chromium(t *testing.T) string {
	t.Helper()
	if os.Getenv("HOLDLINE_PAGE") == "" {
		t.Skip("looks at the page in a browser for minutes: make test-page")
	}
	for _, name := range []string{os.Getenv("CHROMIUM"), "chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatal("no Chromium on PATH, nor named by CHROMIUM")
	return ""
}

// openBrowser starts a browser that trusts every certificate.
func openBrowser(t *testing.T) *browser {
	t.Helper()
	return startBrowser(t, "--ignore-certificate-errors")
}

func startBrowser(t *testing.T, flags ...string) *browser {
	t.Helper()
	args := []string{
		"--headless", "--remote-debugging-pipe", "--user-data-dir=" + t.TempDir(), "--disable-gpu", "--hide-scrollbars", "--disable-quic", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--disable-sync",
		// All tabs but one are hidden, and must keep running.
		"--disable-background-timer-throttling", "--disable-renderer-backgrounding", "--disable-features=InfiniteTabsFreezing,FreezingOnBatterySaver",
	}
	args = append(args, flags...)
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // it doesn't start as root otherwise
	}
	cmd := exec.Command(chromium(t), args...)
	hears, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	from, says, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.ExtraFiles = []*os.File{hears, says} // 3 and 4
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	hears.Close()
	says.Close()
	b := &browser{t: t, devTools: &devTools{to: to, answers: make(map[int]chan said)}}
	over := make(chan struct{})
	go func() { defer close(over); b.read(from) }()
	t.Cleanup(func() {
		to.Close() // which ends it
		gone := time.AfterFunc(10*time.Second, func() { _ = cmd.Process.Kill() })
		_ = cmd.Wait()
		gone.Stop()
		from.Close()
		<-over
	})
	return b.newTab()
}

// newTab opens another tab of the same browser.
func (b *browser) newTab() *browser {
	tab := &browser{t: b.t, devTools: b.devTools}
	var target struct{ TargetID, SessionID string }
	tab.call("Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	tab.call("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &target)
	tab.page = target.SessionID
	for _, domain := range []string{"Page", "Runtime", "Log"} {
		tab.call(domain+".enable", nil, nil)
	}
	return tab
}

func (b *devTools) read(from io.Reader) {
	in := bufio.NewReader(from)
	for {
		text, err := in.ReadBytes(0)
		if err != nil {
			return
		}
		var s said
		if json.Unmarshal(text[:len(text)-1], &s) != nil {
			continue
		}
		b.mu.Lock()
		if answer := b.answers[s.ID]; answer != nil {
			delete(b.answers, s.ID)
			answer <- s
		}
		var p struct {
			Type  string
			Entry struct{ Level, Text, URL string }
		}
		_ = json.Unmarshal(s.Params, &p)
		if s.Method == "Runtime.exceptionThrown" || s.Method == "Runtime.consoleAPICalled" && (p.Type == "error" || p.Type == "warning") || s.Method == "Log.entryAdded" && p.Entry.Level == "error" {
			b.errors = append(b.errors, string(s.Params))
		}
		b.mu.Unlock()
	}
}

func (b *browser) try(method string, params any, into any) error {
	b.mu.Lock()
	b.last++
	answer := make(chan said, 1)
	b.answers[b.last] = answer
	q := map[string]any{"id": b.last, "method": method, "params": params}
	if params == nil {
		delete(q, "params")
	}
	if b.page != "" {
		q["sessionId"] = b.page
	}
	text, err := json.Marshal(q)
	if err == nil {
		_, err = b.to.Write(append(text, 0))
	}
	b.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case s := <-answer:
		if s.Error != nil {
			return errors.New(s.Error.Message)
		}
		if into != nil {
			return json.Unmarshal(s.Result, into)
		}
		return nil
	case <-time.After(30 * time.Second):
		return fmt.Errorf("%s: %w", method, os.ErrDeadlineExceeded)
	}
}

func (b *browser) call(method string, params any, into any) {
	b.t.Helper()
	if err := b.try(method, params, into); err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
}

func (b *browser) open(url string) { b.call("Page.navigate", map[string]any{"url": url}, nil) }

// eval gives the value of an expression on the page, as text.
func (b *browser) eval(expression string) string {
	b.t.Helper()
	var r struct {
		Result           struct{ Value any }
		ExceptionDetails *struct{ Exception struct{ Description string } }
	}
	err := b.try("Runtime.evaluate", map[string]any{"expression": "(async () => String(await (" + expression + ")))()", "awaitPromise": true, "returnByValue": true}, &r)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		b.t.Fatal(err)
	}
	if err != nil || r.ExceptionDetails != nil {
		return "" // the page is navigating, or does not have the element yet
	}
	return fmt.Sprint(r.Result.Value)
}

const pageText = `location.href + "\n" + document.body.innerText`

// until waits until an expression is true on the page.
func (b *browser) until(expression string) {
	b.t.Helper()
	began := time.Now()
	for pause := 20 * time.Millisecond; b.eval(expression) != "true"; pause = min(2*pause, 250*time.Millisecond) {
		if time.Since(began) > 2*time.Minute {
			b.t.Fatalf("never came true: %s; the page says:\n%.2000s", expression, b.eval(pageText))
		}
		time.Sleep(pause)
	}
	if took := time.Since(began); took > 15*time.Second {
		b.t.Logf("waited %s at %s until %.200s", took.Round(time.Second), b.eval("location.href"), expression)
	}
}

// expect checks that an expression is true now.
func (b *browser) expect(expression string) {
	b.t.Helper()
	if b.eval(expression) != "true" {
		b.t.Errorf("not true: %s; the page says:\n%.2000s", expression, b.eval(pageText))
	}
}

// mouse presses or releases the left button over the element of an expression.
func (b *browser) mouse(event, element string) {
	b.t.Helper()
	var at struct{ X, Y float64 }
	centre := b.eval(`(r => JSON.stringify({x: r.x + r.width / 2, y: r.y + r.height / 2}))(` + element + `.getBoundingClientRect())`)
	if err := json.Unmarshal([]byte(centre), &at); err != nil {
		b.t.Fatalf("the page lacks %s", element)
	}
	b.call("Input.dispatchMouseEvent", map[string]any{"type": event, "x": at.X, "y": at.Y, "button": "left", "clickCount": 1}, nil)
}

// inWindow is an expression that is true if an element is wholly visible without scrolling.
func inWindow(element string) string {
	return `(r => r.height > 0 && r.top >= 0 && r.left >= 0 && r.bottom <= innerHeight && r.right <= innerWidth)(` + element + `.getBoundingClientRect())`
}

// expectNoScriptErrors ignores failed requests, which the browser logs too.
func (b *browser) expectNoScriptErrors() {
	b.t.Helper()
	for _, complaint := range b.complaints() {
		if !strings.Contains(complaint, `"source":"network"`) {
			b.t.Errorf("the console has an error: %s", complaint)
		}
	}
}

// looks sets the size of the window, and light or dark.
func (b *browser) looks(width, height int, scheme string) {
	b.call("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 2, "mobile": width < 600}, nil)
	b.call("Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": scheme}}}, nil)
}

func (b *browser) picture(name string) {
	b.t.Helper()
	var r struct{ Data string }
	b.call("Page.captureScreenshot", map[string]any{"format": "png"}, &r)
	png, err := base64.StdEncoding.DecodeString(r.Data)
	if err == nil {
		err = os.WriteFile(name, png, 0o644)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}

// complaints are the errors of the console so far.
func (b *browser) complaints() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.errors)
}
