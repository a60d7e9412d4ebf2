package callgraph

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The graph's channels, calls and timers are replicated as one note each (checkpoint.go). A note is
// a query string without its zero values, so later releases can add fields. Never rename a field.

// The prefixes of the notes' keys.
const (
	channelKey = "channel/"
	callKey    = "call/"
	timerKey   = "timer/"
)

// field is a named pointer into an object.
type field struct {
	name  string
	value any
}

func (c *Call) fields() []field {
	return []field{
		{"channel", &c.Channels}, {"part", &c.Parts}, {"left", &c.left}, {"calling", &c.Calling}, {"called", &c.Called},
		{"clicked", &c.clicked}, {"ending", &c.ending}, {"requested", &c.requested}, {"guest", &c.guest}, {"parked", &c.parked},
		{"via", &c.via}, {"variable", &c.Variables}, {"unsent", &c.unsent},
		{"followed", &c.followed}, {"tentative", &c.tentative}, {"since", &c.sinceMS}, {"direction", (*int32)(&c.direction)},
		{"outer", &c.outer.Device}, {"outerState", (*int32)(&c.outer.State)}, {"withheldOuter", &c.withheldOuter},
		{"exit", &c.exit}, {"foreignData", &c.foreignData}, {"hangUp", &c.hangUps}, {"fate", (*int32)(&c.fate)},
	}
}

func (t *timer) fields() []field {
	return []field{{"at", &t.at}, {"kind", &t.kind}, {"subject", &t.subject}, {"device", &t.device}}
}

func (t timer) key() string {
	return timerKey + strconv.FormatInt(t.at.UnixMicro(), 10) + "/" + t.kind + "/" + cmp.Or(t.firstSubject(), t.device)
}

func encode(fields []field) string {
	note := make([]byte, 0, 512)
	for _, f := range fields {
		note = f.appendTo(note)
	}
	return string(note)
}

// appendTo appends a field's values to a note; none for its zero value.
func (f field) appendTo(note []byte) []byte {
	add := func(texts ...string) {
		for _, text := range texts {
			note = append(append(note, f.name...), '=')
			note = append(append(note, url.QueryEscape(text)...), '&')
		}
	}
	addNumber := func(n int64) {
		if n != 0 {
			add(strconv.FormatInt(n, 10))
		}
	}
	switch v := f.value.(type) {
	case *string:
		if *v != "" {
			add(*v)
		}
	case *bool:
		if *v {
			add("1")
		}
	case *int:
		addNumber(int64(*v))
	case *int32:
		addNumber(int64(*v))
	case *int64:
		addNumber(*v)
	case *time.Time:
		add(strconv.FormatInt(v.UnixMicro(), 10))
	case *[]string:
		add(*v...)
	case *words:
		add(v.list()...)
	case **Channel:
		if *v != nil {
			add((*v).ID)
		}
	case **Call:
		if *v != nil {
			add((*v).Name)
		}
	case *[]*Channel:
		for _, c := range *v {
			add(c.ID)
		}
	case *[]*Part:
		for _, x := range *v {
			add(strconv.Itoa(int(x.State)) + "." + strconv.FormatBool(x.kept) + "." + x.Device)
		}
	case *map[string]string:
		for _, name := range slices.Sorted(maps.Keys(*v)) {
			add(name + "=" + (*v)[name])
		}
	}
	return note
}

// decoder restores a graph.
type decoder struct {
	*Graph
	ended   map[string]*Channel // channels that have hung up, but that others still refer to
	damaged bool                // the current note is malformed, or refers to a missing one
	losses  int                 // damaged notes
}

// intact reports whether the note that was just decoded is usable, and prepares for the next.
func (d *decoder) intact() bool {
	if !d.damaged {
		return true
	}
	d.damaged = false
	d.losses++
	return false
}

func (d *decoder) parse(note string) url.Values {
	values, err := url.ParseQuery(note)
	d.damaged = d.damaged || err != nil
	return values
}

func (d *decoder) number(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	d.damaged = d.damaged || err != nil
	return n
}

func (d *decoder) decode(values url.Values, fields []field) {
	for _, f := range fields {
		for _, text := range values[f.name] {
			d.set(f, text)
		}
	}
}

func (d *decoder) set(f field, text string) {
	switch v := f.value.(type) {
	case *string:
		*v = text
	case *bool:
		*v = true
	case *int:
		*v = int(d.number(text))
	case *int32:
		*v = int32(d.number(text))
	case *int64:
		*v = d.number(text)
	case *time.Time:
		*v = time.UnixMicro(d.number(text))
	case *[]string:
		*v = append(*v, text)
	case *words:
		*v = wordsOf(append(v.list(), text))
	case **Channel:
		if *v = cmp.Or(d.Channels[text], d.ended[text]); *v == nil {
			*v = &Channel{ID: text}
			d.ended[text] = *v
		}
	case **Call:
		*v = d.Calls[text]
		d.damaged = d.damaged || *v == nil
	case *[]*Channel:
		if c := d.Channels[text]; c != nil {
			*v = append(*v, c)
		} else {
			d.damaged = true
		}
	case *[]*Part:
		state, rest, _ := strings.Cut(text, ".")
		kept, device, _ := strings.Cut(rest, ".")
		*v = append(*v, &Part{Device: device, State: fsmpb.ConnectionState(d.number(state)), kept: kept == "true"})
	case *map[string]string:
		if *v == nil {
			*v = make(map[string]string)
		}
		name, value, _ := strings.Cut(text, "=")
		(*v)[name] = value
	}
}

// Restore makes a graph of notes, without devices and agents. If a note is missing, as when it
// exceeded a limit of the state, the graph lacks that note's group of channels and is not complete.
func Restore(notes map[string]string, names Directory) (g *Graph, complete bool) {
	d := &decoder{Graph: New(names), ended: make(map[string]*Channel)}
	for _, key := range slices.Sorted(maps.Keys(notes)) {
		if id, ok := strings.CutPrefix(key, channelKey); ok {
			d.Channels[id] = &Channel{ID: id}
		} else if name, ok := strings.CutPrefix(key, callKey); ok {
			d.Calls[name] = &Call{Name: name}
		} else if strings.HasPrefix(key, timerKey) {
			var t timer
			if d.decode(d.parse(notes[key]), t.fields()); d.intact() {
				d.schedule(t)
			}
		}
	}
	var affected []*Channel
	for name, c := range d.Calls {
		if d.decode(d.parse(notes[callKey+name]), c.fields()); !d.intact() {
			affected = append(affected, c.Channels...)
		}
	}
	for id, c := range d.Channels {
		if d.channel(c, d.parse(notes[channelKey+id])); !d.intact() {
			affected = append(affected, c)
		}
	}
	d.reindex()
	if d.losses > 0 {
		for _, c := range d.Channels {
			if c.IsConsulting() && d.HeldCall(c) == nil {
				affected = append(affected, c)
			}
		}
		d.discardGroups(affected)
	}
	for _, members := range d.Bridges {
		slices.SortFunc(members, func(a, b *Channel) int { return cmp.Compare(a.place, b.place) })
	}
	return d.Graph, d.losses == 0
}

func (d *decoder) channel(c *Channel, values url.Values) {
	if values.Has("visit") {
		c.Visit = new(Visit)
	}
	if values.Has("records") {
		c.Records = &Recording{Recorder: c}
	}
	var flags noteFlags
	d.decode(values, c.appendFields(nil, &flags))
	c.restoreStates(flags)
	c.callerName = values.Get("callerName")
	c.parsed = d.Dialect.Parse(c.Name)
	if c.Records != nil && d.Channels[c.Records.Of.ID] != nil {
		c.Records.Of.Recorded = c.Records
	}
	if c.Tap.Target != nil {
		d.Taps[c.ID] = c
	}
	if c.Bridge != "" {
		d.Bridges[c.Bridge] = append(d.Bridges[c.Bridge], c)
	}
}

// NotedChannels returns the channels of some notes, each with the name of its call.
func NotedChannels(notes map[string]string) map[string]string {
	calls := make(map[string]string)
	for key, note := range notes {
		if id, ok := strings.CutPrefix(key, channelKey); ok {
			values, _ := url.ParseQuery(note) // a damaged note still names its channel
			calls[id] = values.Get("call")
		}
	}
	return calls
}

// Notes returns all notes of the graph.
func (g *Graph) Notes() map[string]string {
	notes := make(map[string]string)
	for id, c := range g.Channels {
		notes[channelKey+id] = c.note()
	}
	for name, c := range g.Calls {
		notes[callKey+name] = encode(c.fields())
	}
	for _, t := range slices.Concat(g.due, g.stale) {
		notes[t.key()] = encode(t.fields())
	}
	return notes
}

// changedNotes omits the calls and channels that have come and gone since the written notes.
func (g *Graph) changedNotes(written map[string]string) map[string]string {
	s := g.changed
	notes := make(map[string]string, len(s.timers))
	for c := range s.channels {
		s.call(c.Call)
	}
	for c := range s.calls {
		if written[callKey+c.Name] != "" {
			notes[callKey+c.Name] = ""
		}
		if c := g.Calls[c.Name]; c != nil {
			notes[callKey+c.Name] = encode(c.fields())
			for _, x := range c.Channels {
				g.noteChannel(notes, x.ID)
			}
		}
	}
	for c := range s.channels {
		if g.Channels[c.ID] != nil || written[channelKey+c.ID] != "" {
			g.noteChannel(notes, c.ID)
		} else {
			delete(g.noted, c.ID)
		}
	}
	for i, t := range s.timers {
		note := ""
		if t.runs {
			note = encode(s.timers[i].fields())
		}
		notes[t.key()] = note
	}
	return notes
}

// noteSource is a copy of all that a channel's note is made of. An event changes few of its call's
// channels, and comparing the others is much cheaper than encoding them.
type noteSource struct {
	channel   Channel
	call      string
	followed  bool
	visit     Visit
	recording Recording
}

func (c *Channel) noteSource() noteSource {
	s := noteSource{channel: *c}
	if c.Call != nil {
		s.call, s.followed = c.Call.Name, c.Call.followed
	}
	if c.Visit != nil {
		s.visit = *c.Visit
	}
	if c.Records != nil {
		s.recording = *c.Records
	}
	return s
}

// noteChannel adds the note of a channel that has changed or ended since its last one.
func (g *Graph) noteChannel(notes map[string]string, id string) {
	c := g.Channels[id]
	if c == nil {
		notes[channelKey+id] = ""
		delete(g.noted, id)
		return
	}
	source := c.noteSource()
	if last := g.noted[id]; last == nil || *last != source {
		notes[channelKey+id], g.noted[id] = c.note(), new(source)
	}
}
