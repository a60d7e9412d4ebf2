package freeswitch

import (
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// recording is a stream from FreeSWITCH 1.11.1. "Mark: x" is a place for checks, and "Restart: true" a crash.
type recording struct {
	About   string
	Stream  []string
	Answers map[string]map[string]string // by mark and command; one holds until a later mark has another
	Calls   map[string][]string          // by mark, as the phones knew them; "out" is an external party
}

func load(t *testing.T, name string) (r recording) {
	f, err := os.Open("testdata/" + name + ".json.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err == nil {
		err = json.NewDecoder(unzipped).Decode(&r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// pbx plays recordings to its connections. It needs a synctest bubble.
type pbx struct {
	t        *testing.T
	greeting string
	delay    time.Duration // of each command
	jobDelay time.Duration // of each query in the background

	mu       sync.Mutex
	core     int
	number   int
	played   int64 // the recorded time of the last event
	answers  map[string]string
	peers    map[net.Conn]chan string // that have subscribed
	dials    int
	commands []string // for which there is no answer
}

func newPBX(t *testing.T, r recording) *pbx {
	p := &pbx{t: t, greeting: "Content-Type: auth/request\n\n", peers: make(map[net.Conn]chan string), answers: map[string]string{
		"status": "FreeSWITCH (Version 1.11.1) is ready", "global_getvar core_uuid": "core", "sofia xmlstatus": "-ERR", "xml_locate dialplan context name acme.test": "-ERR",
	}}
	maps.Copy(p.answers, r.Answers["start"])
	return p
}

func (p *pbx) dial(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	out := make(chan string, 1024)
	out <- p.greeting
	p.mu.Lock()
	p.dials++
	p.mu.Unlock()
	go func() {
		for text := range out {
			_, _ = io.WriteString(there, text)
		}
	}()
	go func() {
		for in, command := bufio.NewScanner(there), ""; in.Scan(); {
			command += in.Text() + "\n"
			awaitsBody := header(command, "content-length") != "" && strings.Count(command, "\n\n") < 2
			if in.Text() == "" && !awaitsBody {
				time.Sleep(p.delay)
				p.obey(there, out, strings.TrimSpace(command))
				command = ""
			}
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.peers, there)
		close(out)
	}()
	return here, nil
}

func frame(contentType, body string) string {
	return fmt.Sprintf("Content-Length: %d\nContent-Type: %s\n\n%s", len(body), contentType, body)
}

var userQuery = regexp.MustCompile(`\$\{user_data\((.*?)\)\}`)

func (p *pbx) obey(peer net.Conn, out chan string, command string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	verb, rest, _ := strings.Cut(command, " ")
	job := header(command, "Job-UUID")
	if rest = strings.TrimSuffix(rest, "\nJob-UUID: "+job); !strings.Contains(job, "-job") {
		job = ""
	}
	answer, known := p.answers[rest]
	switch {
	case known && strings.HasPrefix(rest, "uuid_dump"):
		answer = p.stamp(answer, 0)
	case strings.HasPrefix(rest, "eval ${user_data"):
		answer = userQuery.ReplaceAllStringFunc(strings.TrimPrefix(rest, "eval "), func(query string) string {
			return p.answers[userQuery.ReplaceAllString(query, "user_data $1")]
		})
	case known, strings.HasPrefix(rest, "global_getvar"), strings.HasSuffix(rest, "lua.conf"), rest == "module_exists mod_conference":
	case strings.HasPrefix(rest, "uuid_dump"):
		answer = "-ERR No such channel!"
	case strings.HasPrefix(rest, "uuid_getvar"):
		answer = "_undef_"
	case verb == "auth" && rest != "secret":
		answer = "-ERR invalid"
	case verb == "event":
		p.peers[peer] = out
	case verb == "sendevent":
		defer p.fire(p.stamp("Event-Name: "+rest, 0))
	case verb != "auth" && verb != "filter":
		p.commands = append(p.commands, strings.TrimPrefix(command, "api "))
	}
	if job != "" {
		go p.finishJob(job, answer, p.jobDelay)
		answer = "+OK"
	}
	out <- frame("api/response", answer)
}

func (p *pbx) finishJob(job, output string, delay time.Duration) {
	time.Sleep(delay)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fire(p.stamp("Event-Name: BACKGROUND_JOB\nJob-UUID: "+job, 0) + "\n" + output)
}

var stamps = regexp.MustCompile(`(?m)^(Core-UUID|Event-Sequence|Event-Date-Timestamp): .*\n?`)

// stamp numbers an event. Recorded numbers keep their order and their holes, and others go between them.
func (p *pbx) stamp(event string, recorded int) string {
	number := recorded * 1000
	if recorded == 0 {
		number = p.number + 1
	}
	p.number = max(p.number, number)
	return fmt.Sprintf("Core-UUID: core%d\nEvent-Sequence: %d\nEvent-Date-Timestamp: %d\n%s\n", p.core, number, time.Now().UnixMicro(), stamps.ReplaceAllString(event, ""))
}

func (p *pbx) fire(event string) {
	for _, out := range p.peers {
		out <- frame("text/event-plain", event)
	}
}

func header(event, name string) string {
	_, value, _ := strings.Cut("\n"+event, "\n"+name+": ")
	value, _, _ = strings.Cut(value, "\n")
	return value
}

// send plays events, at most a second apart.
func (p *pbx) send(events ...string) {
	for _, event := range events {
		at, _ := strconv.ParseInt(header(event, "Event-Date-Timestamp"), 10, 64)
		if p.played != 0 {
			time.Sleep(min(time.Duration(at-p.played)*time.Microsecond, time.Second))
		}
		number, _ := strconv.Atoi(header(event, "Event-Sequence"))
		p.mu.Lock()
		p.played = max(p.played, at)
		p.fire(p.stamp(event, number))
		p.mu.Unlock()
		synctest.Wait()
	}
}

// play plays one item of a recording, and returns its mark if it is one.
func (p *pbx) play(r recording, item string) (mark string) {
	mark, restarts := header(item, "Mark"), header(item, "Restart") != ""
	if mark == "" && !restarts {
		p.send(item)
		return ""
	}
	p.mu.Lock()
	maps.DeleteFunc(p.answers, func(command, _ string) bool { return strings.HasPrefix(command, "uuid_dump") })
	if maps.Copy(p.answers, r.Answers[mark]); restarts {
		p.core, p.number = p.core+1, 0
		for peer := range p.peers {
			_ = peer.Close()
		}
	}
	p.mu.Unlock()
	time.Sleep(500 * time.Millisecond)
	return mark
}

// playUntil plays a recording up to a mark, and returns the rest.
func (p *pbx) playUntil(r recording, mark string) recording {
	for i, item := range r.Stream {
		if p.play(r, item) == mark {
			r.Stream = r.Stream[i+1:]
			return r
		}
	}
	p.t.Fatalf("no mark %s", mark)
	return r
}

// sent removes and returns the commands that change something.
func (p *pbx) sent() (commands []string) {
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	commands, p.commands = p.commands, nil
	return commands
}

const requestTimeout = 3 * time.Second

var dns = []string{"101", "102", "103", "104", "105", "111", "600", "601", "602"}

// cluster is the replicated state of one switch: the facts, each once, and their notes.
type cluster struct {
	driver.EmptyState
	mu    sync.Mutex
	facts []*fsmpb.Fact
	heard map[string]*fsmpb.Fact // the last fact of each event
	notes map[string]string
	parts map[string][]driver.Call
	epoch uint64
	level uint32

	reachable   []string // the links of other servers
	unmonitored string   // one of dns
}

func newCluster() *cluster {
	return &cluster{level: fsm.MaxLevel, heard: make(map[string]*fsmpb.Fact), notes: make(map[string]string), parts: make(map[string][]driver.Call)}
}

func locked[T any](k *cluster, f func() T) T {
	k.mu.Lock()
	defer k.mu.Unlock()
	return f()
}

func (k *cluster) Wanted(device string) bool {
	return device != k.unmonitored && slices.Contains(dns, device)
}

func (k *cluster) Level() uint32            { return k.level }
func (k *cluster) HasJournal() bool         { return true }
func (k *cluster) ServerSharedWith() string { return "beta" }
func (k *cluster) Epoch() (uint64, bool)    { return locked(k, func() uint64 { return k.epoch }), false }
func (k *cluster) StoredValue(key string) string {
	return locked(k, func() string { return k.notes[key] })
}
func (k *cluster) StoredValues() map[string]string {
	return locked(k, func() map[string]string { return maps.Clone(k.notes) })
}

func (k *cluster) DN(name string) string {
	if k.Wanted(name) {
		return name
	}
	return ""
}

func (k *cluster) Calls(device string) []driver.Call {
	return locked(k, func() []driver.Call { return k.parts[device] })
}

func (k *cluster) Kind(device string) fsmpb.DeviceKind {
	if strings.HasPrefix(device, "6") {
		return fsmpb.DeviceKind_ACD
	}
	return fsmpb.DeviceKind_STATION
}

func (k *cluster) Applied(event string) (some, all bool) {
	f := locked(k, func() *fsmpb.Fact { return k.heard[event] })
	return f != nil, f.GetLast()
}

// sink commits the facts of one epoch, until it is cut off.
type sink struct {
	*cluster
	cut  bool
	gate chan struct{} // if it is set, facts wait until it is closed
}

func (s *sink) LastOrdinal() uint64          { return 0 }
func (s *sink) AfterApplied(f func(bool))    { f(true) }
func (*sink) SubmitRaw(driver.RawEvent) bool { return false }

func (s *sink) Submit(f *fsmpb.Fact) {
	if s.gate != nil {
		<-s.gate
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut || f.Event != "" && f.Part <= s.heard[f.Event].GetPart() {
		return
	}
	if s.facts = append(s.facts, f); f.Event != "" {
		s.heard[f.Event] = f
	}
	for _, n := range f.Notes {
		if s.notes[n.Key] = string(n.Value); len(n.Value) == 0 {
			delete(s.notes, n.Key)
		}
	}
	if e := f.GetCall(); e.GetVia() != "" {
		s.parts[e.Via] = append(s.parts[e.Via], driver.Call{Tracking: []string{e.Subject.Call}})
	}
}

// lead makes a connection the active link.
func (k *cluster) lead(c *Conn) *sink {
	locked(k, func() bool { k.epoch++; return true })
	s := &sink{cluster: k}
	c.SetSink(s)
	synctest.Wait()
	return s
}

// events describes the events for CSTA clients and the gaps. Calls are numbered in their order.
func (k *cluster) events() string {
	synctest.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	var lines, calls []string
	for _, f := range k.facts {
		switch e := f.GetCall(); {
		case e.GetVia() != "":
			if !slices.Contains(calls, e.Subject.Call) {
				calls = append(calls, e.Subject.Call)
			}
			lines = append(lines, fmt.Sprintf("%s %d/%s", e.Type, slices.Index(calls, e.Subject.Call)+1, e.Subject.Device))
		case f.GetAgent().GetType() != 0:
			lines = append(lines, strings.TrimSuffix(f.GetAgent().Type.String(), "_EVENT")+" "+f.GetAgent().Device)
		case f.GetFeature() != nil:
			lines = append(lines, f.GetFeature().Type.String()+" "+f.GetFeature().Device)
		case f.GetLost() != nil:
			lines = append(lines, "GAP")
		}
	}
	return strings.ReplaceAll(strings.ToLower(strings.Join(lines, ", ")), "connection_", "")
}

func (p *pbx) link(k *cluster, domain string) *driver.Link {
	return &driver.Link{
		Name: "esl", Switch: "pbx", Address: "pbx:8021", Logger: hclog.NewNullLogger(), State: k, Dial: p.dial, Password: func() (string, error) { return "secret", nil },
		MaxOutstanding: 8, RequestTimeout: requestTimeout,
		Options: []*fsmpb.Option{{Name: "esl_domain", Value: domain}, {Name: "esl_variables", Value: "ticket"}},
	}
}

func (p *pbx) open(l *driver.Link) *Conn {
	p.t.Helper()
	c, err := open(p.t.Context(), l)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(c.Close)
	return c.(*Conn)
}

func (p *pbx) connect(k *cluster) *Conn { return p.open(p.link(k, "acme.test")) }

// calls returns the DNs' calls in the form of canonical.
func calls(c *Conn) string {
	synctest.Wait()
	byName := make(map[string]string)
	c.WithEventLock(func() {
		for _, dn := range dns {
			for _, call := range c.Model.Snapshot(dn).Calls {
				byName[call.Call] += " " + dn + "=" + strings.TrimSuffix(strings.ToLower(call.State.String()), "_state")
			}
		}
	})
	return canonical(slices.Collect(maps.Values(byName)))
}

// canonical sorts calls and their parties, and omits the external ones.
func canonical(calls []string) string {
	var list []string
	for _, call := range calls {
		if parties := slices.DeleteFunc(strings.Fields(call), func(p string) bool { return strings.HasPrefix(p, "out=") }); len(parties) > 0 {
			list = append(list, strings.Join(slices.Sorted(slices.Values(parties)), " "))
		}
	}
	return strings.Join(slices.Sorted(slices.Values(list)), "; ")
}
