package sim

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	appIP, appPort = "10.0.3.1", ":8480"
	receiver       = appIP + ":80"
	appSilence     = 15 * time.Second // longer than a stream's heartbeat
)

// appClient reads the event stream from any node, and receives a webhook that it fails at times.
type appClient struct {
	w        *world
	sockets  *stack
	observed observed

	mu       sync.Mutex
	open     bool
	address  string // of the stream's node
	streams  int    // that it has requested
	cursor   appevent.Cursor
	calls    map[string]*appevent.Call     // live, by the stream
	agents   map[[3]string]*appevent.Agent // by DN, agent and group
	ended    map[string]bool
	streamed map[string]string // body by ID, until the webhook has brought the same
	hooked   map[string]string
	// endedHere are the calls whose ends the webhook must still receive, and hookedEnds the IDs of those events.
	endedHere  map[string]bool
	hookedEnds map[string]string
	sequence   map[string]uint32 // by call, of the webhook's events
	requests   int
	resets     []time.Time // since the last check
	// What the journal had at a recent time, and the stream and the webhook must reach.
	goal  appevent.Cursor
	since time.Time
	// figuresFrom is the start of the period whose queue figures must equal the control node's.
	figuresFrom time.Time
	// awaitsReset is true from a Restore until the stream has begun again.
	awaitsReset bool
	ids         usedIDs
}

func newAppClient(w *world) attachment {
	a := &appClient{
		w: w, sockets: &stack{network: w.net, ip: appIP}, calls: map[string]*appevent.Call{}, ended: map[string]bool{},
		streamed: map[string]string{}, hooked: map[string]string{}, sequence: map[string]uint32{},
		endedHere: map[string]bool{}, hookedEnds: map[string]string{},
	}
	a.observed.name, a.observed.IDsPerLink = "the event stream", w.o.has(LinkIDs)
	a.observed.connection = func() (string, int) {
		a.mu.Lock()
		defer a.mu.Unlock()
		return a.address, a.streams
	}
	if w.lag == 0 { // its events are the model's
		w.control.observe(&a.observed, "app", func(t *streams.Transcript) (string, func(context.Context)) {
			t.IDsPerLink = a.observed.IDsPerLink
			blocks := fmt.Sprintf("app_listener \"apps\" {\naddress = %q\nswitch = %q\n}\nclient \"crm\" { addresses = [%q] }\n", controlIP+appPort, firstSwitch, controlClientIP)
			return blocks, func(ctx context.Context) { a.followControl(ctx, t) }
		})
	}
	return a
}

// followControl transcribes the control node's event stream until ctx ends.
func (a *appClient) followControl(ctx context.Context, t *streams.Transcript) {
	client := clientOn(&stack{network: a.w.net, ip: controlClientIP})
	defer client.CloseIdleConnections()
	for ; ctx.Err() == nil; time.Sleep(2 * step) {
		readStream(ctx, client, controlIP+appPort, appevent.Cursor{}, func(_ bool, body string) {
			if body != "" {
				t.AddApplicationEvent(body)
			}
		})
	}
}

func clientOn(sockets *stack) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		return sockets.dial(ctx, address)
	}}}
}

func (a *appClient) settings(m *machine) string {
	secret := filepath.Join(a.w.o.Dir, "webhook.secret")
	if err := os.WriteFile(secret, []byte("whsec_"+strings.Repeat("A", 32)), 0o600); err != nil {
		a.w.fail("write the webhook's secret: %v", err)
	}
	return fmt.Sprintf(`app_listener "apps" {
address = %q
switch = %[2]q
}
webhook "crm" {
switch = %[2]q
url = "http://%s/"
secret_file = %q
}
client "crm" { addresses = [%q] }
`, m.ip+appPort, firstSwitch, receiver, secret, appIP)
}

func (a *appClient) run(ctx context.Context) {
	l, err := a.sockets.listen(receiver)
	if err != nil {
		a.w.fail("open the webhook's receiver: %v", err)
		return
	}
	server := &http.Server{Handler: a}
	var running sync.WaitGroup
	defer running.Wait()
	defer server.Close()
	running.Go(func() { _ = server.Serve(l) })
	client := clientOn(a.sockets)
	defer client.CloseIdleConnections()
	for next := int(a.w.o.Seed % 3); ctx.Err() == nil; next++ {
		a.mu.Lock()
		a.address, a.streams = a.w.machines[next%len(a.w.machines)].ip+appPort, a.streams+1
		a.mu.Unlock()
		readStream(ctx, client, a.address, a.cursor, func(open bool, body string) {
			a.mu.Lock()
			defer a.mu.Unlock()
			if a.open = open; body != "" {
				a.streamEvent(body)
			}
		})
		time.Sleep(2 * step)
	}
}

// readStream follows one node's stream until it ends or is silent. It calls take after each line,
// with the event's body if the line has one.
func readStream(ctx context.Context, client *http.Client, address string, from appevent.Cursor, take func(open bool, body string)) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silent := time.AfterFunc(appSilence, cancel)
	defer silent.Stop()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/v1/events", nil)
	if from != (appevent.Cursor{}) {
		req.Header.Set("Last-Event-ID", from.String())
	}
	res, err := client.Do(req)
	if err != nil {
		return
	}
	defer res.Body.Close()
	for lines := bufio.NewReader(res.Body); err == nil; silent.Reset(appSilence) {
		var line string
		line, err = lines.ReadString('\n')
		body, isData := strings.CutPrefix(line, "data: ")
		if !isData || err != nil {
			body = ""
		}
		take(err == nil && res.StatusCode == http.StatusOK, strings.TrimSpace(body))
	}
}

func (a *appClient) streamEvent(body string) {
	var e appevent.Event
	err := json.Unmarshal([]byte(body), &e)
	at, _ := appevent.ParseCursor(e.ID)
	next := a.cursor.Number + 1
	if at.Started { // the next event has the next number
		next--
	}
	// The numbers go on in the epoch after an outage. A reset for an unknown cursor begins another series.
	follows := at.Number == next && (at.Origin == a.cursor.Origin || e.Reason != appevent.ReasonUnknown)
	if a.cursor = at; a.observed.comparison != nil {
		a.observed.AddApplicationEvent(body)
	}
	a.checkWrapUp(&e)
	a.checkSince(&e)
	switch c := e.Call; {
	case err != nil:
		a.w.fail("the stream sent %s: %v", body, err)
	case e.Reason == appevent.ReasonStart, !follows && e.Reason == appevent.ReasonUnknown:
		if e.Reason != appevent.ReasonStart {
			a.deviate("the stream began again with " + body)
		}
		a.calls, a.awaitsReset = map[string]*appevent.Call{}, false
		for _, c := range e.State.Calls {
			a.calls[c.ID] = c
		}
	case !follows:
		a.w.fail("the stream skipped or repeated events before %s", body)
	case e.Reason == appevent.ReasonOutage:
		a.w.note("CLIENT the event stream has a reset")
		a.resets = append(a.resets, time.Now())
	case c != nil:
		a.callEvent(&e, body)
	}
}

// deviate notes an event that only an island's summary of its calls explains.
func (a *appClient) deviate(text string) {
	a.w.deviate(promise.Deviation{Check: promise.StreamContinues}, text)
}

// callEvent requires each call to start once, to count its events, and to end with an outcome.
func (a *appClient) callEvent(e *appevent.Event, body string) {
	c, known := e.Call, a.calls[e.Call.ID]
	problem := fmt.Sprintf("the stream's event does not follow %+v: %s", known, body)
	isEnd := e.Type == appevent.Ended
	a.checkIDs(e, body)
	switch {
	case (known == nil) != (e.Type == appevent.Started):
		a.w.fail("%s", problem)
	case known == nil && (a.ended[c.ID] || c.Outcome != ""): // a summary starts with the whole record
		a.deviate(problem)
	case known == nil:
	case e.Sequence <= known.Sequence, isEnd != (c.Outcome != ""):
		a.w.fail("%s", problem)
	case e.Sequence > known.Sequence+1 && !followsAfterOutage(known.Sequence, e):
		a.deviate(problem)
	}
	c.Sequence = e.Sequence // the start of a summary has the record's of the next event
	a.calls[c.ID], a.streamed[e.ID] = c, body
	if isEnd {
		a.ended[c.ID], a.endedHere[c.ID] = true, true
		delete(a.calls, c.ID)
	}
}

// followsAfterOutage reports whether an event is the next of its call after a sequence, but for the jump that
// an outage of the whole cluster causes.
func followsAfterOutage(sequence uint32, e *appevent.Event) bool {
	const jump = 1_000_000
	return sequence > 0 && (e.Sequence-sequence)%jump == 1
}

// ServeHTTP receives the webhook. Duplicates are allowed, but no event may overtake one of its call.
func (a *appClient) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	var e appevent.Event
	checking := a.w.paused() // a retry could outlast the check
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.requests++; a.requests%200 == 0 && !checking || err != nil || json.Unmarshal(body, &e) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if e.Call == nil {
		return
	}
	a.checkIDs(&e, string(body))
	switch last := a.sequence[e.Call.ID]; {
	case e.Sequence <= last+1, followsAfterOutage(last, &e):
	case last == 0 && e.Type != appevent.Started:
		a.w.fail("the webhook skipped the start before %s", body)
	default:
		a.deviate("the webhook skipped an event before " + string(body))
	}
	if first := a.hookedEnds[e.Call.ID]; e.Type == appevent.Ended {
		if a.hookedEnds[e.Call.ID] = e.ID; first != "" && first != e.ID {
			a.w.fail("the webhook has a second end in %s", body)
		}
	}
	a.sequence[e.Call.ID], a.hooked[e.ID] = max(a.sequence[e.Call.ID], e.Sequence), string(body)
}

func (a *appClient) lacks() string {
	leader := a.w.leader()
	if leader == nil {
		return "there is no leader"
	}
	n := leader.running()
	if n == nil {
		return "there is no leader"
	}
	v := n.Replica().View()
	j, _ := v.Journal(firstSwitch)
	queue, ok := v.Webhook("crm")
	a.mu.Lock()
	defer a.mu.Unlock()
	now := appevent.Cursor{Origin: appevent.Origin(v, firstSwitch, j.GetEpoch()), Number: j.GetEvents().GetLast()}
	switch {
	case a.awaitsReset:
		return "the stream has no reset after the restore"
	case !ok || !a.open || appevent.Cursors{a.cursor}.InEvents(v, j).Origin != now.Origin:
		return "the application has no stream"
	case a.cursor.Number >= a.goal.Number && queue.Position >= a.goal.Number && (len(queue.Pending) == 0 || queue.Pending[0] > a.goal.Number):
		a.goal, a.since = now, time.Now()
	case time.Since(a.since) > time.Second:
		return "the stream or the webhook is behind"
	}
	return ""
}

func (a *appClient) disagreement() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	// The reset follows the resync by a second, so it has the time of a repair.
	if len(a.resets) == 0 && len(a.w.losses.gaps) > 0 && a.w.losses.feedIsWhole {
		return "the stream has no reset after a gap"
	}
	var ringing []string
	for _, c := range a.calls {
		for _, p := range c.Parties {
			if p.State == "ringing" && slices.Contains(a.w.devices, p.Device) {
				ringing = append(ringing, p.Device+" alerting")
			}
		}
	}
	slices.Sort(ringing)
	truth := slices.DeleteFunc(a.w.connections(), func(part string) bool { return !strings.HasSuffix(part, " alerting") })
	if !slices.Equal(ringing, truth) {
		return fmt.Sprintf("the switch has %q, and the stream %q", truth, ringing)
	}
	if differs := a.liveCallsDiffer(); differs != "" {
		return differs
	}
	for id := range a.endedHere {
		if a.hookedEnds[id] == "" {
			return "the webhook lacks the end of call " + id
		}
		delete(a.endedHere, id)
	}
	for id, body := range a.streamed {
		if hooked, ok := a.hooked[id]; hooked == body || !ok && a.w.o.Island { // an island hands over only its records
			delete(a.streamed, id)
			a.w.count(func(r *Result) { r.AppEvents++ })
		} else {
			return fmt.Sprintf("the stream has %s, and the webhook %q", body, hooked)
		}
	}
	return ""
}

// liveCallsDiffer compares the stream's calls with the call model's, which other checks compare with the switch.
// Those omit the unmonitored calls, so the switch must have as many without a station.
func (a *appClient) liveCallsDiffer() string {
	calls := maps.Clone(a.calls)
	for _, m := range a.w.machines {
		if n := m.running(); n != nil && n.Role().Leading() {
			for c := range n.Replica().View().Calls() {
				id := appevent.CallID(n.Replica().View().PublicCallID(c.Id))
				if c.Switch == firstSwitch && c.Answered && a.calls[id] == nil {
					return fmt.Sprintf("the stream lacks call %v", c)
				}
				delete(calls, id)
			}
			v, atNoDN := n.Replica().View(), a.w.callsWithoutStations()
			for c := range v.CallRecords() {
				if c.Switch == firstSwitch && v.IsUnmonitored(c.Id) && atNoDN > 0 {
					delete(calls, appevent.CallID(v.PublicCallID(c.Id)))
					atNoDN--
				}
			}
		}
	}
	for id := range calls {
		return fmt.Sprintf("the stream has not ended call %s", id)
	}
	return ""
}

// callsWithoutStations counts the switch's calls that no station is in.
func (d *domain) callsWithoutStations() (n int) {
	d.eachModel(func(m *model.Model) {
		for _, c := range m.Calls.All() {
			if !slices.ContainsFunc(c.Conns, func(x *model.Connection) bool { return slices.Contains(d.devices, x.Device) }) {
				n++
			}
		}
	})
	return n
}

func (a *appClient) disturb() {}

// check allows no reset under the promise.
func (a *appClient) check(ep *episodeRun) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, at := range a.resets {
		if ep != nil && !a.w.terms(ep, conduct{}).AllowsReport() && !a.w.earlierTerms(ep, at).AllowsReport() {
			a.w.fail("the stream has a reset under the promise")
		}
	}
	a.resets = nil
}
