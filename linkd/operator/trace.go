package operator

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// How messages are told.
const (
	mostTold  = 10_000                 // of the past, if nobody says how many
	mostAsked = 30_000                 // whatever anybody says
	mostBytes = 16 << 20               // of one node, as they are sent
	toldEvery = 250 * time.Millisecond // while somebody follows; by then the state knows of what was said
	batch     = 500                    // messages of one answer
)

// tracer finds what one request wants in this node's trace.
type tracer struct {
	s       *Service
	q       *apipb.TraceRequest
	most    int
	v       *fsm.State
	names   *callNames
	call    uint64                // that is asked about
	parts   map[string]bool       // what links call the parts in it
	devices []string              // names of the device that is asked about
	ids     map[string]string     // its ID, by switch
	xrefs   map[string]bool       // clients' monitors of it
	events  map[fsm.Position]bool // of the feed that may be about the device or call
	feedAt  fsm.Position          // up to which events is complete
	place   trace.Place
	found   []found
	open    map[question]bool    // requests that were found, and have no answer yet
	asked   map[question]request // those of them that were told
}

// question is a request's place: its answer comes from the other side.
type question struct {
	on     *trace.Source
	said   bool
	number uint32
}

type request struct{ name, device string }

// found may be one that is wanted.
type found struct {
	trace.Record // Octets are one message, or nil:
	event        trace.Told
	edition      uint32
	number       uint32
}

func newTracer(s *Service, q *apipb.TraceRequest) *tracer {
	return &tracer{s: s, q: q, names: newCallNames(), most: int(min(cmp.Or(q.Most, mostTold), mostAsked)), parts: make(map[string]bool), open: make(map[question]bool), asked: make(map[question]request), events: make(map[fsm.Position]bool)}
}

// look takes the present state, and finds events of the feed that may be wanted.
func (t *tracer) look(ctx context.Context) {
	t.v = t.s.o.Replica.View()
	var marks [][]byte // of which the encoding of a wanted record has one
	if t.q.Device != "" {
		t.lookForDevice()
		for _, d := range t.devices {
			marks = append(marks, []byte(d))
		}
	}
	if t.q.Call != "" {
		t.call = t.names.find(ctx, t.v, t.q.Call)
	}
	if t.call != 0 {
		marks = append(marks, protowire.AppendVarint(nil, t.call))
	}
	mayBeWanted := func(i fsm.FeedItem) bool { return slices.ContainsFunc(marks, i.MayHave) }
	t.feedAt = scanFeed(ctx, t.v.Feed(), t.feedAt, mayBeWanted, func(r *fsm.Record) {
		if isOfCall(r, t.call) || slices.ContainsFunc(t.devices, func(d string) bool { return names(r, d) }) {
			t.events[fsm.PositionOf(r.Position)] = true
		}
	})
}

func isOfCall(r *fsm.Record, id uint64) bool {
	c := cmp.Or(r.GetCall(), r.GetRelayed().GetRebuilt())
	ids := append([]uint64{c.GetCall(), c.GetSecondaryCall(), c.GetResultCall()}, r.GetRelayed().GetVerbatim().GetIds()...)
	return id != 0 && slices.Contains(ids, id)
}

// lookForDevice finds the names of the device that is asked about, and of its monitors.
func (t *tracer) lookForDevice() {
	t.devices, t.ids, t.xrefs = []string{t.q.Device}, make(map[string]string), make(map[string]bool)
	for sw := range t.v.Switches() {
		if d, ok := t.v.Device(sw.Name, t.q.Device); ok {
			t.ids[sw.Name] = d.Id
			t.devices = append(append(t.devices, d.Id), d.Aliases...)
		}
	}
	slices.Sort(t.devices)
	t.devices = slices.Compact(t.devices) // most switches may have the same
	for m := range t.v.Monitors() {
		if m.Device != "" && m.Device == t.ids[m.Switch] {
			t.xrefs[strconv.FormatUint(m.Xref, 10)] = true
		}
	}
}

// names tells whether an event names a device.
func names(r *fsm.Record, device string) bool {
	c := r.GetCall()
	return r.GetRelayed().GetDevice() == device || r.GetAgent().GetDevice() == device || r.GetFeature().GetDevice() == device || r.GetPrivate().GetVia() == device || c.GetDevice() == device ||
		slices.ContainsFunc(c.GetHeard(), func(h *fsmpb.Hearer) bool { return h.Device == device }) ||
		slices.ContainsFunc([]*fsmpb.Party{c.GetSubject(), c.GetCalling(), c.GetCalled(), c.GetLastRedirection(), c.GetNewDestination(), c.GetOther()},
			func(p *fsmpb.Party) bool { return p.GetId() == device })
}

// past tells what was said before now. Only one at a time is looked for: it takes processor time
// and memory, which calls need more.
func (t *tracer) past(ctx context.Context) ([]*apipb.TraceMessage, error) {
	select {
	case t.s.traceTurn <- struct{}{}:
		defer func() { <-t.s.traceTurn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	t.look(ctx)
	since := time.UnixMilli(t.q.AfterMs)
	if t.q.LastMs > 0 {
		since = time.Now().Add(-time.Duration(t.q.LastMs) * time.Millisecond)
	}
	if t.wantsAll() {
		t.place = t.s.o.Trace.Newest(t.most, t.from)
		t.find(ctx, since)
		t.found = t.found[max(len(t.found)-t.most, 0):]
		return t.told(ctx, time.Time{}), ctx.Err()
	}
	for {
		known := len(t.parts)
		t.find(ctx, since)
		all := t.told(ctx, time.Time{})
		if len(t.parts) == known || ctx.Err() != nil {
			return all, ctx.Err()
		}
		t.place = trace.Place{} // again, now that it is known what else names the call
		clear(t.open)
		clear(t.asked)
	}
}

// wantsAll reports whether every message of the chosen connections is wanted.
func (t *tracer) wantsAll() bool { return t.q.Device == "" && t.q.Call == "" }

// find takes what was said since it last did and may be wanted: what has one of the wanted
// names in it somewhere, and answers to that. So few messages need to be decoded.
func (t *tracer) find(ctx context.Context, since time.Time) {
	marksOf := make(map[*trace.Source][][]byte)
	t.place = t.s.o.Trace.After(t.place, since, func(r trace.Record) bool {
		if ctx.Err() != nil || !t.from(r.Source) {
			return ctx.Err() == nil
		}
		if r.Events {
			r.Told(func(e trace.Told, edition uint32) {
				if t.wantsAll() || t.events[e.At] {
					f := found{Record: r, event: e, edition: edition}
					f.Octets = nil
					t.take(f)
				}
			})
			return true
		}
		marks, known := marksOf[r.Source]
		if !known {
			marks = t.marks(r.Source)
			marksOf[r.Source] = marks
		}
		r.Source.Protocol.Messages(r.Octets, func(message []byte, number uint32) {
			answers := question{r.Source, !r.Said, number}
			if !t.open[answers] && !mentions(message, marks) {
				return
			}
			delete(t.open, answers)
			if number != 0 {
				t.open[question{r.Source, r.Said, number}] = true
			}
			f := found{Record: r, number: number}
			f.Octets = bytes.Clone(message)
			t.take(f)
		})
		return true
	})
}

func (t *tracer) take(f found) {
	if len(t.found) >= 2*t.most {
		t.found = append(t.found[:0], t.found[t.most:]...)
	}
	t.found = append(t.found, f)
}

// told writes down what was found and is wanted, up to a time (zero: all).
func (t *tracer) told(ctx context.Context, until time.Time) (out []*apipb.TraceMessage) {
	octets := 0
	for ctx.Err() == nil && len(t.found) > 0 && (until.IsZero() || !t.found[0].Time.After(until)) {
		if m := t.tell(ctx, t.found[0]); m != nil {
			out, octets = append(out, m), octets+proto.Size(m)
		}
		for octets > mostBytes || len(out) > t.most {
			octets -= proto.Size(out[0])
			out[0], out = nil, out[1:]
		}
		t.found = t.found[1:]
	}
	return out
}

// from tells whether what was said on a connection may be wanted.
func (t *tracer) from(s *trace.Source) bool {
	if t.call != 0 && s.Link != "" && s.Switch != t.names.switchOf[t.call] {
		return false
	}
	return (t.q.Switch == "" || s.Switch == t.q.Switch) && (t.q.Link == "" || s.Link == t.q.Link) && (t.q.Client == "" || s.Is(t.q.Client))
}

// marks are texts of which a wanted message has one; nil: any message is wanted.
func (t *tracer) marks(s *trace.Source) (marks [][]byte) {
	add := func(text string) { marks = append(marks, []byte(text)) }
	switch {
	case t.q.Device != "":
		for _, d := range t.devices {
			add(d)
		}
		if m := s.Monitor(t.ids[s.Switch]); m != "" {
			add(">" + m + "<")
		}
		if s.Link == "" {
			for x := range t.xrefs {
				add(">" + x + "<")
			}
		}
	case t.q.Call != "" && s.Link == "":
		add(cmp.Or(unless0(t.call), t.q.Call))
	case t.q.Call != "":
		if t.call == 0 {
			add(t.q.Call) // what a link calls it; our own ID means nothing there, and 1 is in every message
		}
		for _, n := range t.names.theirs[t.call] {
			add(n.Call)
		}
		for p := range t.parts {
			add(p)
		}
	}
	return marks
}

func mentions(message []byte, marks [][]byte) bool {
	return marks == nil || slices.ContainsFunc(marks, func(m []byte) bool { return bytes.Contains(message, m) })
}

// tell writes a message down if it is wanted; else nil.
func (t *tracer) tell(ctx context.Context, f found) *apipb.TraceMessage {
	if f.Octets == nil {
		if r, ok := t.v.Feed().At(f.event.At); ok {
			f.Octets = f.Source.Protocol.Event(r, f.event, f.edition)
		}
		if f.Octets == nil {
			return nil // the feed has forgotten it
		}
	}
	m := f.Source.Protocol.Read(f.Octets)
	answers := question{f.Source, !f.Said, f.number}
	asked, answered := t.asked[answers]
	answered = answered && m.Answer
	if !answered && !t.wants(f, m) {
		return nil
	}
	mask := t.s.mask(t.v, f.Source.Switch, t.q.Numbers)
	line := m.Line(mask)
	if answered {
		delete(t.asked, answers)
	} else if f.number != 0 && !m.Answer {
		t.asked[question{f.Source, f.Said, f.number}] = request{m.Name, line.Device}
	}
	out := &apipb.TraceMessage{
		TimeMs: f.Time.UnixMilli(), Node: t.s.o.NodeID, Switch: f.Source.Switch, Link: f.Source.Link, Client: f.Source.Client(), Peer: f.Source.Peer,
		Sent: f.Said, Standby: f.Source.Link != "" && !f.Driven, Name: m.Name, Answers: asked.name, Device: cmp.Or(line.Device, asked.device), Text: line.Text, Like: line.Like,
	}
	if line.Call != "" {
		t.names.learn(ctx, t.v, f.Source.Switch)
	}
	if f.Source.Link != "" {
		out.SwitchCall, out.Call = line.Call, t.names.call(f.Source.Link, line.Call, out.TimeMs)
	} else if out.Call, _ = strconv.ParseUint(line.Call, 10, 64); out.Call != 0 {
		for _, n := range t.names.theirs[out.Call] {
			out.SwitchCall = n.Call
		}
	}
	if t.q.Fields {
		for _, field := range m.Fields {
			out.Fields = append(out.Fields, &apipb.TraceField{Name: validUTF8(field.Name), Value: validUTF8(mask.Show(field))})
		}
	}
	for _, text := range []*string{&out.Client, &out.Name, &out.Answers, &out.Device, &out.Text, &out.SwitchCall} {
		*text = validUTF8(*text)
	}
	return out
}

// validUTF8 escapes the bytes that protobuf rejects in a string. A peer can send any.
func validUTF8(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	var out []byte
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if r == utf8.RuneError && size == 1 {
			out = fmt.Appendf(out, `\x%02x`, text[0])
		} else {
			out = append(out, text[:size]...)
		}
		text = text[size:]
	}
	return string(out)
}

// wants tells whether a message is about what is asked for.
func (t *tracer) wants(f found, m trace.Message) bool {
	switch {
	case t.q.Device != "":
		return slices.ContainsFunc(m.Fields, func(x trace.Field) bool { return t.isDevice(f.Source, x) })
	case t.q.Call != "":
		return t.wantsCall(f, m)
	}
	return true
}

// wantsCall also learns what the link calls the devices' parts in the call.
func (t *tracer) wantsCall(f found, m trace.Message) (wanted bool) {
	var parts []string
	others := false
	for _, x := range m.Fields {
		is := t.isCall(f, x)
		wanted, others = wanted || is, others || x.Kind == trace.Call && !is
		if x.Kind == trace.Part {
			parts = append(parts, x.Value)
		}
	}
	if wanted && !others {
		for _, p := range parts {
			t.parts[p] = true
		}
	}
	return wanted
}

func (t *tracer) isDevice(s *trace.Source, x trace.Field) bool {
	switch x.Kind {
	case trace.Device:
		user, _, _ := strings.Cut(x.Value, "@")
		return slices.Contains(t.devices, x.Value) || slices.Contains(t.devices, user)
	case trace.Monitor:
		return s.Link == "" && t.xrefs[x.Value] || s.Link != "" && x.Value == s.Monitor(t.ids[s.Switch])
	}
	return false
}

func (t *tracer) isCall(f found, x trace.Field) bool {
	switch {
	case x.Kind == trace.Part:
		return t.parts[x.Value]
	case x.Kind != trace.Call:
		return false
	case t.call == 0: // nobody knows it any more, but what was said may still be there
		return x.Value == t.q.Call
	case f.Source.Link == "":
		return x.Value == unless0(t.call)
	}
	return t.names.call(f.Source.Link, x.Value, f.Time.UnixMilli()) == t.call
}

func unless0(id uint64) string {
	if id == 0 {
		return ""
	}
	return strconv.FormatUint(id, 10)
}

// mask hides what isn't asked for: all numbers but those of the switch's own devices, which are
// configured, or which it lets us monitor.
func (s *Service) mask(v *fsm.State, sw string, numbers bool) trace.Mask {
	return trace.Mask{Numbers: numbers, Own: func(id string) string {
		user, _, _ := strings.Cut(id, "@") // as BroadWorks calls it
		for _, name := range []string{id, user} {
			if d, ok := v.Device(sw, name); ok && (d.Provisioned || d.MonitoredEpoch != 0) {
				return name
			}
		}
		return ""
	}}
}

// here tells what this node's trace has, and then what is said.
func (s *Service) here(ctx context.Context, q *apipb.TraceRequest, tell func(*apipb.TraceResponse) error) error {
	t := newTracer(s, q)
	first := &apipb.TraceNode{Node: s.o.NodeID}
	if since := s.o.Trace.Since(); !since.IsZero() {
		first.SinceMs = since.UnixMilli()
	}
	if err := tell(&apipb.TraceResponse{Nodes: []*apipb.TraceNode{first}}); err != nil {
		return err
	}
	past, err := t.past(ctx)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(past, batch) {
		if err := tell(&apipb.TraceResponse{Messages: some}); err != nil {
			return err
		}
	}
	if err := tell(&apipb.TraceResponse{Live: true}); err != nil || !q.Follow {
		return err
	}
	tick := time.NewTicker(toldEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		t.look(ctx)
		t.find(ctx, time.Time{})
		if more := t.told(ctx, time.Now().Add(-toldEvery)); len(more) > 0 {
			if err := tell(&apipb.TraceResponse{Messages: more}); err != nil {
				return err
			}
		}
	}
}
