package drill

import (
	"bufio"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/csta"
)

// desk is a CSTA client that writes its XML by hand and matches what it receives as text.
type desk struct {
	t      *testing.T
	conn   net.Conn
	invoke uint16

	mu       sync.Mutex
	received []string // "invoke XML"; those that were matched are removed
	all      []string
}

func newDesk(t *testing.T, from, address string, monitors ...string) *desk {
	t.Helper()
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	d := &desk{t: t, conn: conn}
	var reading sync.WaitGroup
	t.Cleanup(func() { conn.Close(); reading.Wait() })
	reading.Go(func() {
		noise := regexp.MustCompile(`<\?xml.*?\?>| xmlns="http[^"]*"|<callLinkageData>.*</callLinkageData>|</?deviceIdentifier>`)
		for from := bufio.NewReader(conn); ; {
			f, err := csta.ReadFrame(from, nil, 0)
			if err != nil {
				return
			}
			text := fmt.Sprintf("%04d %s", f.InvokeID, noise.ReplaceAll(f.Body, nil))
			if strings.Contains(text, "<SystemStatus>") {
				d.write(f.InvokeID, "SystemStatusResponse", "")
			}
			d.mu.Lock()
			d.received, d.all = append(d.received, text), append(d.all, text)
			d.mu.Unlock()
		}
	})
	for _, device := range monitors {
		for limit := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) { // the link comes up after the nodes
			response := d.next(d.send("MonitorStart", "<monitorObject><deviceObject>"+device+"</deviceObject></monitorObject>"))
			if strings.Contains(response, "<MonitorStartResponse") {
				break
			}
			if !strings.Contains(response, "networkOutOfService") || time.Now().After(limit) {
				d.fail("MonitorStart: %s", response)
			}
		}
	}
	return d
}

func (d *desk) write(invoke uint16, name, content string) {
	body := fmt.Sprintf(`<%s xmlns="http://www.ecma-international.org/standards/ecma-323/csta/ed4">%s</%[1]s>`, name, content)
	n := csta.HeaderLen + len(body)
	_, _ = fmt.Fprintf(d.conn, "\x00\x00%s%04d%s", []byte{byte(n >> 8), byte(n)}, invoke, body) // a failure shows as a missing response
}

// send sends a request and returns the text with which its response begins.
func (d *desk) send(name, content string) string {
	d.invoke++
	d.write(d.invoke, name, content)
	return fmt.Sprintf("%04d <", d.invoke)
}

// do sends a request that must succeed, and returns the response.
func (d *desk) do(name, content string) string {
	d.t.Helper()
	response := d.next(d.send(name, content))
	if !strings.Contains(response, "<"+name+"Response") {
		d.fail("%s: %s", name, response)
	}
	return response
}

// refused sends a request that must fail with an error value.
func (d *desk) refused(value, name, content string) {
	d.t.Helper()
	if response := d.next(d.send(name, content)); !strings.Contains(response, ">"+value+"<") {
		d.fail("%s: %s, want %s", name, response, value)
	}
}

// next waits for the first message with all of some texts that was not matched yet.
func (d *desk) next(texts ...string) string {
	d.t.Helper()
	for limit := time.Now().Add(20 * time.Second); time.Now().Before(limit); time.Sleep(5 * time.Millisecond) {
		d.mu.Lock()
		for i, m := range d.received {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(m, text) }) {
				d.received = slices.Delete(d.received, i, i+1)
				d.mu.Unlock()
				return m
			}
		}
		d.mu.Unlock()
	}
	d.fail("no message with %q", texts)
	return ""
}

func (d *desk) fail(format string, args ...any) {
	d.t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.t.Fatalf(format+"\nlast received:\n%s", append(args, strings.Join(d.all[max(0, len(d.all)-16):], "\n"))...)
}

// first is the text of an element's first occurrence.
func first(message, element string) string {
	_, text, _ := strings.Cut(message, "<"+element+">")
	text, _, _ = strings.Cut(text, "<")
	return text
}

func connection(element, call, device string) string {
	return fmt.Sprintf("<%s><callID>%s</callID><deviceID>%s</deviceID></%[1]s>", element, call, device)
}

func private(element, attributes, value string) string {
	return fmt.Sprintf(`<extensions><privateData><private><%s xmlns="urn:holdline"%s>%s</%[1]s></private></privateData></extensions>`, element, attributes, value)
}

func (d *desk) routeSelect(request, to, more string) string {
	return d.send("RouteSelect", "<crossRefIdentifier>"+first(request, "crossRefIdentifier")+"</crossRefIdentifier><routeSelected>"+to+"</routeSelected>"+more)
}

func (d *desk) play(message, call, point, more string) {
	d.t.Helper()
	d.do("PlayMessage", "<messageToBePlayed>"+message+"</messageToBePlayed>"+connection("overConnection", call, point)+more)
}
