package appserver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"google.golang.org/protobuf/proto"
)

const (
	eventStream  = "text/event-stream"
	retryMS      = 500              // a client's pause before it reconnects
	checkEvery   = time.Second      // between heartbeats, and checks of the node's state and the client's rights
	cursorEvery  = 10 * time.Second // without an event, until a cursor event is sent
	cursorWait   = 5 * time.Second  // for a node that is behind a reader's cursor
	catchUpBatch = 2000             // entries read from one view, so that a slow reader pins no old state
)

// stream is one switch's part of an open GET /v1/events.
type stream struct {
	s      *Server
	q      *request
	w      http.ResponseWriter
	cancel context.CancelFunc // ends it
	hub    *hub
	merger *merger
	part   int    // its number in merger
	reset  string // the reason for a reset that is due
	viewer appevent.Viewer
	topics []topic
	at     appevent.Cursor // how far it has read the journal
	sent   appevent.Cursor // the place of its last event
	sentAt time.Time       // the time of that event, or of the stream's start
	err    error

	// lagOf reads these from another goroutine.
	read      atomic.Uint64       // the number of the last entry that it has taken up
	following atomic.Pointer[tap] // the last tap that it has followed
}

func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	q, p := s.admit(w, r)
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	if p == nil {
		p = s.limitRate(q, openings)
	}
	var parts []*stream
	if p == nil {
		parts, p = s.prepare(q, w, cancel)
	}
	if p == nil {
		var release func()
		if release, p = s.reserve(parts); p == nil {
			defer release()
		}
	}
	if q != nil {
		s.noteOutcome(q, p)
	}
	if p != nil && !(p.passes() && strings.Contains(r.Header.Get("Accept"), eventStream)) {
		s.reject(w, p)
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	w.Header().Set("X-Accel-Buffering", "no")
	// A browser's tabs share an HTTP/2 connection, unless it may lead through a load balancer: the browser
	// would keep using it for 20 s after this node has frozen.
	if r.ProtoMajor == 1 || p != nil || s.mayBeBalanced(q) {
		closeAfterResponse(w)
	}
	s.begin(w, http.StatusOK, eventStream)
	preamble := &stream{s: s, w: w, merger: new(merger)}
	preamble.write(fmt.Appendf(nil, "retry: %d\n\n", retryMS))
	if p != nil { // an EventSource gives up for good on an error status, but reconnects after this
		preamble.write(fmt.Appendf(nil, ": %s\n\n", p.Detail))
		return
	}
	closed := s.d.Activity.Open(s.listedAs(q), activity.Origin{Peer: r.RemoteAddr, Listener: s.o.Name}, func() uint64 { return s.lagOf(parts) })
	defer closed()
	preamble.flush()
	var others sync.WaitGroup
	for _, t := range parts[1:] {
		others.Go(func() { t.run(ctx) })
	}
	parts[0].run(ctx)
	others.Wait()
	if slices.ContainsFunc(parts, func(t *stream) bool { return errors.Is(t.err, os.ErrDeadlineExceeded) }) {
		s.dropped.Inc()
	}
}

// prepare returns a stream for each switch of a request's scope. They end together.
func (s *Server) prepare(q *request, w http.ResponseWriter, cancel context.CancelFunc) (parts []*stream, p *problem) {
	m := new(merger)
	for q := range q.each() {
		t := &stream{s: s, q: q, w: w, cancel: cancel, hub: s.sources.hub(q.sw), sentAt: time.Now()}
		if t.reset, p = t.prepare(); p != nil {
			return nil, p
		}
		t.read.Store(cmp.Or(t.at.Number, q.journal.GetEvents().GetLast()))
		m.join(t)
		parts = append(parts, t)
	}
	return parts, nil
}

// prepare reads the filter and the cursor. It returns the reason for an initial reset, if there is one.
func (t *stream) prepare() (reset string, p *problem) {
	if t.viewer, p = t.q.viewer("after", "access_token"); p != nil {
		return "", p
	}
	devices := t.viewer.Devices
	if len(devices)+len(t.viewer.Agents) == 0 && len(t.viewer.Rights) <= maxFilters && !slices.ContainsFunc(t.viewer.Rights, auth.IsPattern) {
		for _, dn := range t.viewer.Rights {
			devices = append(devices, t.q.v.DeviceID(t.q.sw, dn))
		}
	}
	for _, device := range devices {
		if !t.mayBeDN(device) {
			return "", invalid("dn %q is unknown, and may be an external number: if it is a DN, provision it or list it in the client's dns", device)
		}
		t.topics = append(t.topics, topic{device: device})
	}
	for _, agent := range t.viewer.Agents {
		t.topics = append(t.topics, topic{agent: agent})
	}
	if len(t.topics) == 0 {
		t.topics = []topic{{}}
	}
	// An EventSource reconnects to its first URL, so the header is the newer cursor.
	header, parameter := t.q.Header.Get("Last-Event-ID"), t.q.URL.Query().Get("after")
	switch all, ok := appevent.ParseCursors(cmp.Or(header, parameter)); {
	case ok:
		t.at = all.InEvents(t.q.v, t.q.journal)
		t.sent = t.at
		return "", nil
	case header != "":
		return appevent.ReasonUnknown, nil
	case parameter != "":
		return "", invalid("after must be an event ID, or a cursor that a list returned")
	}
	return appevent.ReasonStart, nil
}

var isExtension = regexp.MustCompile(`^[0-9]{1,6}$`).MatchString

// mayBeDN reports whether the stream may have a device monitored. That makes it a DN in everybody's
// records, and Asterisk accepts a monitor on any number.
func (t *stream) mayBeDN(device string) bool {
	_, known := t.q.v.Device(t.q.sw, device)
	return known || isExtension(device) || len(t.viewer.Rights) > 0 // the filter is within them
}

// reserve counts a request's streams as one against the limits, and holds monitors on its unprovisioned DNs.
// With several switches there are none: a DN may exist on only one.
func (s *Server) reserve(parts []*stream) (release func(), p *problem) {
	t := parts[0]
	share := t.q.share()
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.limitDNStreams(t.q); p != nil {
		return nil, p
	}
	if !s.makeRoom(share) {
		return nil, fail(http.StatusTooManyRequests, "too_many_streams", "too many event streams: this listener allows %d in total and %d per client", s.o.MaxStreams, s.o.MaxStreamsPerClient)
	}
	var holds []func()
	letGo := func() {
		for _, f := range holds {
			f()
		}
	}
	for _, topic := range t.topics {
		if d, _ := t.q.v.Device(t.q.sw, topic.device); len(parts) == 1 && topic.device != "" && !d.GetProvisioned() {
			f, ok := s.d.Hold(share, t.q.sw, topic.device)
			if !ok {
				letGo()
				return nil, fail(http.StatusTooManyRequests, "too_many_streams", "this node has reached its limit of monitored unprovisioned DNs, in total or for this client: provision them")
			}
			holds = append(holds, f)
		}
	}
	s.open++
	s.streams[share] = append(s.streams[share], t)
	return func() {
		letGo()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.forget(share, t)
	}, nil
}

// makeRoom reports whether a client may open another stream. On a full listener it ends the oldest
// stream of the client that has the most, if that makes their shares more equal.
func (s *Server) makeRoom(share string) bool {
	if s.open < s.o.MaxStreams && len(s.streams[share]) < s.o.MaxStreamsPerClient {
		return true
	}
	most := share
	for other, streams := range s.streams {
		if len(streams) > len(s.streams[most]) && len(streams) > len(s.streams[share])+1 {
			most = other
		}
	}
	if s.reached(most, streamLimit); most == share {
		return false
	}
	oldest := s.streams[most][0]
	oldest.cancel()
	s.forget(most, oldest)
	return true
}

// forget stops counting a stream, unless makeRoom has done so.
func (s *Server) forget(share string, t *stream) {
	if i := slices.Index(s.streams[share], t); i >= 0 {
		s.open--
		if s.streams[share] = slices.Delete(s.streams[share], i, i+1); len(s.streams[share]) == 0 {
			delete(s.streams, share)
		}
	}
}

// run alternates between reading the journal and following the hub, until the stream ends.
func (t *stream) run(ctx context.Context) {
	defer t.cancel()
	if t.reset == "" {
		t.awaitCursor(ctx)
		t.awaitResyncAfterRestore(ctx)
		t.reset = t.unmonitoredSinceCursor(t.s.d.Replica.View())
	}
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for ; t.err == nil && ctx.Err() == nil; t.reset = "" {
		tap, v := t.hub.open(t.topics)
		if t.check(v) && t.catchUp(v, t.reset) {
			t.following.Store(tap)
			t.follow(ctx, tap, tick.C)
		}
		t.hub.leave(tap)
	}
}

// awaitCursor waits for this node to apply what the reader had from another one.
func (t *stream) awaitCursor(ctx context.Context) {
	if t.at.Origin != t.q.cursor(0).Origin {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cursorWait)
	defer cancel()
	_, _ = replica.WaitFor(ctx, t.s.d.Replica, func(v *fsm.State) bool {
		j, _ := v.Journal(t.q.sw)
		return j.GetEvents().GetLast() >= t.at.Number || j.GetEpoch() != t.q.journal.Epoch
	})
}

// unmonitoredSinceCursor returns the reason for a reset if the journal lacks events after a valid cursor,
// because an unprovisioned DN has had no monitor.
func (t *stream) unmonitoredSinceCursor(v *fsm.State) (reset string) {
	j, _ := v.Journal(t.q.sw)
	if t.at.Origin != t.q.cursor(0).Origin || t.at.Number > j.GetEvents().GetLast() || t.at.Number < j.GetEvents().GetFloor() {
		return ""
	}
	for _, p := range t.topics {
		d, _ := v.Device(t.q.sw, p.device)
		if p.device != "" && len(t.merger.places) == 1 && !d.GetProvisioned() && (!v.Wanted(d) && !v.Reported(d) || t.at.Number < d.JournalStart) {
			return appevent.ReasonOutage
		}
	}
	return ""
}

var errStale = errors.New("the node is lagging or no longer serving clients, or the client's rights have changed")

// check reports whether the stream may go on. If not, its reader reconnects and is admitted again.
func (t *stream) check(v *fsm.State) bool {
	q, ok := t.q, t.s.serving(v) == nil && t.s.servingSwitch(v, t.q.sw) == nil
	if q.token != nil {
		token, _ := v.Token(q.token.Name)
		ok = ok && bytes.Equal(token.GetHash(), q.token.Hash) && t.s.valid(token) && (q.grant == nil || q.grant.current())
	}
	if v.ClientsChanged() != q.v.ClientsChanged() {
		client, p := t.s.recognise(v, q)
		ok = ok && p == nil && proto.Equal(client.Setup, q.client.Setup)
	}
	if q.v = v; !ok {
		t.err = cmp.Or(t.err, errStale)
	}
	return t.err == nil
}

// catchUp sends a batch of the entries after the stream's cursor, and reports whether that was all.
func (t *stream) catchUp(v *fsm.State, reset string) bool {
	defer t.flush()
	t.q.journal, _ = v.Journal(t.q.sw)
	end := t.q.cursor(t.q.journal.Events.Last)
	t.at = appevent.Cursors{t.at}.InEvents(v, t.q.journal)
	switch {
	case reset != "":
	case t.at.Origin != end.Origin:
		reset = appevent.ReasonUnknown
	case t.at.Number > end.Number: // a reset would take the reader back
		t.write([]byte(": this node is behind the cursor: try another node\n\n"))
		t.err = cmp.Or(t.err, errStale)
		return false
	case t.at.Number < t.q.journal.Events.Floor, !t.viewer.MayResume(v, t.at.Number):
		reset = appevent.ReasonTooOld
	}
	if reset != "" {
		e := &appevent.Event{ID: end.String(), Type: appevent.Reset, Time: appevent.Time(t.s.nowMS(v)), Switch: t.q.sw, Reason: reset}
		e.State, t.at, t.sent = t.viewer.State(v), end, end
		t.read.Store(end.Number)
		t.write(frame(nil, e))
		return true
	}
	n := 0
	for x := range v.JournalAfter(t.q.sw, t.at.Number) {
		if n++; n > catchUpBatch || t.err != nil {
			return false
		}
		at := appevent.Cursor{Origin: end.Origin, Number: x.Number}
		if x.Epoch != t.q.journal.Epoch { // An event keeps its ID.
			at.Origin = appevent.Origin(v, t.q.sw, x.Epoch)
		}
		if t.mayConcern(x.Event) {
			t.send(v, &entry{at: at, event: fsm.EventOf(x)})
		} else {
			t.at = at
		}
	}
	return true
}

// mayConcern looks for the stream's topics in an encoded event, which is much faster than decoding it.
func (t *stream) mayConcern(encoded []byte) bool {
	const aboutSwitch = 16 // the most bytes of an event with only a type and a time
	return len(encoded) <= aboutSwitch || slices.ContainsFunc(t.topics, func(p topic) bool { return bytes.Contains(encoded, []byte(p.device+p.agent)) })
}

// follow sends the hub's entries until the tap is closed.
func (t *stream) follow(ctx context.Context, tap *tap, tick <-chan time.Time) {
	for t.err == nil {
		select {
		case e, ok := <-tap.entries:
			v := t.s.d.Replica.View()
			if !ok || !t.check(v) {
				return
			}
			if t.send(v, e); len(tap.entries) == 0 {
				t.flush()
			}
		case <-tick:
			v := t.s.d.Replica.View()
			if !slices.Equal(t.s.permitted(v, t.q), t.q.permitted) { // the cluster has another switch
				t.err = cmp.Or(t.err, errStale)
			}
			if t.check(v) {
				t.beat(tap)
			}
		case <-ctx.Done():
			return
		}
	}
}

// beat shows that the stream is alive, and advances the cursor of a reader whose DNs are idle.
func (t *stream) beat(tap *tap) {
	if at, ok := t.hub.passed(tap); ok && at.Number > t.sent.Number && time.Since(t.sentAt) >= cursorEvery {
		t.at, t.sent, t.sentAt = at, at, time.Now()
		t.write(frame(nil, &appevent.Event{ID: at.String(), Type: "cursor", Time: appevent.Time(t.s.nowMS(t.s.d.Replica.View())), Switch: t.q.sw}))
	} else if t.part == 0 { // one heartbeat serves all switches of the request
		t.write([]byte(": heartbeat\n\n"))
	}
	t.flush()
}

func (t *stream) send(v *fsm.State, e *entry) {
	t.read.Store(e.at.Number)
	render := func() (text []byte) {
		events := t.viewer.Events(v, e.at, e.event)
		if t.at.Started && len(events) > 1 {
			events = events[1:]
		}
		for _, x := range events {
			if x.Type == appevent.Reset {
				x.State = t.viewer.StateAtGap(v, e.at.Number)
			}
			text = frame(text, x)
		}
		return text
	}
	var text []byte
	if t.viewer.Unrestricted() {
		e.once.Do(func() { e.text = render() })
		text = e.text
	} else {
		text = render()
	}
	if t.at = e.at; len(text) > 0 {
		t.sent, t.sentAt = e.at, time.Now()
		t.write(text)
	}
}

func frame(b []byte, e *appevent.Event) []byte {
	return fmt.Appendf(b, "id: %s\nevent: %s\ndata: %s\n\n", e.ID, e.Type, e.JSON())
}

// write fails the stream if its reader takes nothing for the write timeout.
func (t *stream) write(b []byte) {
	t.merger.mu.Lock()
	defer t.merger.mu.Unlock()
	for chunk := range slices.Chunk(t.merger.relabel(t.part, b), 64<<10) {
		if t.err == nil {
			_ = http.NewResponseController(t.w).SetWriteDeadline(time.Now().Add(t.s.o.WriteTimeout))
			_, t.err = t.w.Write(chunk)
		}
	}
}

func (t *stream) flush() {
	t.merger.mu.Lock()
	defer t.merger.mu.Unlock()
	if rc := http.NewResponseController(t.w); t.err == nil {
		_ = rc.SetWriteDeadline(time.Now().Add(t.s.o.WriteTimeout))
		t.err = rc.Flush()
		_ = rc.SetWriteDeadline(time.Time{}) // HTTP/2 would end an idle stream at the deadline
	}
}
