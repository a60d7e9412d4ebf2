package amilink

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

// The picture's channels, calls and timers are replicated as one note each (checkpoint.go). A note is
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

// fields omits what only the lists set, and what must stay out of the Raft log: collected digits,
// and the name of an external caller.
func (c *channel) fields() []field {
	list := []field{
		{"name", &c.name}, {"endpoint", &c.endpoint}, {"device", &c.device}, {"phone", &c.phone}, {"preset", &c.preset},
		{"withheld", &c.withheld}, {"home", &c.home}, {"restricted", &c.restricted}, {"exten", &c.exten}, {"desc", &c.desc},
		{"dialled", &c.dialled}, {"ringing", &c.ringing}, {"caller", &c.caller}, {"answered", &c.answered}, {"held", &c.held},
		{"heldPeer", &c.heldPeer}, {"heldLine", &c.heldLine}, {"resuming", &c.resuming}, {"double", &c.double}, {"swapped", &c.swapped},
		{"hanging", &c.hanging}, {"request", &c.request}, {"leftFirst", &c.leftFirst}, {"abandoned", &c.abandoned},
		{"released", &c.released}, {"failed", &c.failed}, {"bridge", &c.bridge}, {"place", &c.place}, {"room", &c.room},
		{"host", &c.host}, {"idle", &c.idle}, {"pair", &c.pair}, {"dialler", &c.dialler}, {"successor", &c.successor}, {"awaits", &c.awaits},
		{"recalls", &c.recalls}, {"recalled", &c.recalled}, {"queue", &c.queue}, {"taken", &c.taken}, {"app", &c.app},
		{"agent", &c.agent}, {"call", &c.call}, {"private", &c.private}, {"listens", &c.listens},
		{"tap", &c.tap.target}, {"tapClient", &c.tap.client}, {"tapMode", &c.tap.mode}, {"tapMuted", &c.tap.muted},
	}
	if c.phone {
		list = append(list, field{"callerName", &c.callerName})
	}
	if v := c.visit; v != nil {
		list = append(list, field{"visit", &v.id}, field{"visitWait", &v.waitMS}, field{"visitPlaying", &v.playing}, field{"visitSteps", &v.steps})
	}
	if r := c.records; r != nil {
		list = append(list, field{"records", &r.of}, field{"recording", &r.name}, field{"recordingPaused", &r.paused}, field{"recordingRuns", &r.runs})
	}
	return list
}

func (c *call) fields() []field {
	return []field{
		{"channel", &c.channels}, {"part", &c.parts}, {"left", &c.left}, {"calling", &c.calling}, {"called", &c.called},
		{"clicked", &c.clicked}, {"ending", &c.ending}, {"requested", &c.requested}, {"guest", &c.guest}, {"parked", &c.parked},
		{"via", &c.via}, {"variable", &c.variables}, {"unsent", &c.unsent},
	}
}

func (t *timer) fields() []field {
	return []field{{"at", &t.at}, {"kind", &t.kind}, {"subject", &t.subject}, {"device", &t.device}}
}

func (t timer) key() string {
	return timerKey + strconv.FormatInt(t.at.UnixMicro(), 10) + "/" + t.kind + "/" + cmp.Or(t.subject, t.device)
}

func encode(fields []field) string {
	var b strings.Builder
	for _, f := range fields {
		for _, text := range f.texts() {
			b.WriteString(f.name)
			b.WriteByte('=')
			b.WriteString(url.QueryEscape(text))
			b.WriteByte('&')
		}
	}
	return b.String()
}

// texts returns a field's values; none for its zero value.
func (f field) texts() (list []string) {
	unless := func(zero bool, text string) []string {
		if zero {
			return nil
		}
		return []string{text}
	}
	switch v := f.value.(type) {
	case *string:
		return unless(*v == "", *v)
	case *bool:
		return unless(!*v, "1")
	case *int:
		return unless(*v == 0, strconv.Itoa(*v))
	case *int32:
		return unless(*v == 0, strconv.Itoa(int(*v)))
	case *time.Time:
		return []string{strconv.FormatInt(v.UnixMicro(), 10)}
	case *[]string:
		return *v
	case **channel:
		if *v != nil {
			return []string{(*v).id}
		}
	case **call:
		if *v != nil {
			return []string{(*v).name}
		}
	case *[]*channel:
		for _, c := range *v {
			list = append(list, c.id)
		}
	case *[]*part:
		for _, x := range *v {
			list = append(list, strconv.Itoa(int(x.state))+"."+strconv.FormatBool(x.kept)+"."+x.device)
		}
	case *map[string]string:
		for _, name := range slices.Sorted(maps.Keys(*v)) {
			list = append(list, name+"="+(*v)[name])
		}
	}
	return list
}

// decoder restores a picture.
type decoder struct {
	*picture
	ended   map[string]*channel // channels that have hung up, but that others still refer to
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
	case *time.Time:
		*v = time.UnixMicro(d.number(text))
	case *[]string:
		*v = append(*v, text)
	case **channel:
		if *v = cmp.Or(d.channels[text], d.ended[text]); *v == nil {
			*v = &channel{id: text}
			d.ended[text] = *v
		}
	case **call:
		*v = d.calls[text]
		d.damaged = d.damaged || *v == nil
	case *[]*channel:
		if c := d.channels[text]; c != nil {
			*v = append(*v, c)
		} else {
			d.damaged = true
		}
	case *[]*part:
		state, rest, _ := strings.Cut(text, ".")
		kept, device, _ := strings.Cut(rest, ".")
		*v = append(*v, &part{device: device, state: fsmpb.ConnectionState(d.number(state)), kept: kept == "true"})
	case *map[string]string:
		if *v == nil {
			*v = make(map[string]string)
		}
		name, value, _ := strings.Cut(text, "=")
		(*v)[name] = value
	}
}

// restore makes a picture of notes, without devices and agents. If a note is missing, as when it
// exceeded a limit of the state, the picture lacks that note's group of channels and is not complete.
func restore(notes map[string]string, names directory) (p *picture, complete bool) {
	d := &decoder{picture: newPicture(names, func(*fsmpb.Fact) {}), ended: make(map[string]*channel)}
	for _, key := range slices.Sorted(maps.Keys(notes)) {
		if id, ok := strings.CutPrefix(key, channelKey); ok {
			d.channels[id] = &channel{id: id}
		} else if name, ok := strings.CutPrefix(key, callKey); ok {
			d.calls[name] = &call{name: name}
		} else if strings.HasPrefix(key, timerKey) {
			var t timer
			if d.decode(d.parse(notes[key]), t.fields()); d.intact() {
				d.schedule(t)
			}
		}
	}
	var affected []*channel
	for name, c := range d.calls {
		if d.decode(d.parse(notes[callKey+name]), c.fields()); !d.intact() {
			affected = append(affected, c.channels...)
		}
	}
	for id, c := range d.channels {
		if d.channel(c, d.parse(notes[channelKey+id])); !d.intact() {
			affected = append(affected, c)
		}
	}
	if d.losses > 0 {
		for _, c := range d.channels {
			if c.double && d.held(c) == nil {
				affected = append(affected, c)
			}
		}
		d.discardGroups(affected)
	}
	for _, members := range d.bridges {
		slices.SortFunc(members, func(a, b *channel) int { return cmp.Compare(a.place, b.place) })
	}
	return d.picture, d.losses == 0
}

func (d *decoder) channel(c *channel, values url.Values) {
	c.phone = values.Has("phone")
	if values.Has("visit") {
		c.visit = new(visit)
	}
	if values.Has("records") {
		c.records = &recording{recorder: c}
	}
	d.decode(values, c.fields())
	if c.records != nil && d.channels[c.records.of.id] != nil {
		c.records.of.recorded = c.records
	}
	if c.tap.target != nil {
		d.taps[c.id] = c
	}
	if c.bridge != "" {
		d.bridges[c.bridge] = append(d.bridges[c.bridge], c)
	}
}

// changes are the objects that may have changed since their notes were taken. A nil *changes stands
// for all of them, and records nothing.
type changes struct {
	channels map[*channel]bool
	calls    map[*call]bool
	timers   map[timer]bool // false: it has ended
}

// channel records a channel and its call.
func (s *changes) channel(c *channel) {
	if s != nil && c != nil {
		s.channels[c] = true
		s.call(c.call)
	}
}

// call records a call and its channels.
func (s *changes) call(c *call) {
	if s != nil && c != nil {
		s.calls[c] = true
	}
}

func (s *changes) timer(t timer, runs bool) {
	if s != nil {
		s.timers[t] = runs
	}
}

func (s *changes) any() bool { return s == nil || len(s.channels)+len(s.calls)+len(s.timers) > 0 }

// notes returns all notes of the picture.
func (p *picture) notes() map[string]string {
	notes := make(map[string]string)
	for id, c := range p.channels {
		notes[channelKey+id] = encode(c.fields())
	}
	for name, c := range p.calls {
		notes[callKey+name] = encode(c.fields())
	}
	for _, t := range slices.Concat(p.due, p.stale) {
		notes[t.key()] = encode(t.fields())
	}
	return notes
}

// takeNotes returns the notes that differ from the written ones. An empty note deletes its key.
func (p *picture) takeNotes(written map[string]string) (notes map[string]string) {
	if p.changed != nil {
		notes = p.changedNotes()
	} else {
		notes = p.notes()
		for key := range written {
			if _, ok := notes[key]; !ok && key != positionKey && key != revisionKey {
				notes[key] = ""
			}
		}
	}
	p.changed = &changes{channels: make(map[*channel]bool), calls: make(map[*call]bool), timers: make(map[timer]bool)}
	maps.DeleteFunc(notes, func(key, note string) bool { return written[key] == note })
	return notes
}

func (p *picture) changedNotes() map[string]string {
	notes, s := make(map[string]string), p.changed
	for c := range s.channels {
		s.call(c.call)
	}
	for c := range s.calls {
		notes[callKey+c.name] = ""
		if c := p.calls[c.name]; c != nil {
			notes[callKey+c.name] = encode(c.fields())
			for _, x := range c.channels {
				s.channels[x] = true
			}
		}
	}
	for c := range s.channels {
		notes[channelKey+c.id] = ""
		if c := p.channels[c.id]; c != nil {
			notes[channelKey+c.id] = encode(c.fields())
		}
	}
	for t, runs := range s.timers {
		if notes[t.key()] = ""; runs {
			notes[t.key()] = encode(t.fields())
		}
	}
	return notes
}
