package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/journal"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// ErrUnreadable means that the data is not a log entry of any release.
var ErrUnreadable = errors.New("malformed Raft log entry")

// ReadEntry decodes the data of the log entry at index.
func ReadEntry(index uint64, data []byte) (*fsmpb.Entry, error) {
	e, err := readEntry(data)
	for i := 0; err == nil && i < len(e.Commands); i++ {
		err = journal.CheckRecords(e.Commands[i].GetRestore())
	}
	if err != nil {
		return nil, fmt.Errorf("read log entry %d: %w: %w", index, ErrUnreadable, err)
	}
	if e.Level > MaxLevel {
		return nil, fmt.Errorf("log entry %d needs feature level %d, but this build supports up to %d: upgrade this node", index, e.Level, MaxLevel)
	}
	return e, nil
}

// readEntry is proto.Unmarshal for an entry. Call and agent events are nearly all of a log, so it decodes
// those itself, in half the time and with half the allocations. Anything unusual falls back to
// proto.Unmarshal.
func readEntry(data []byte) (*fsmpb.Entry, error) {
	var r reader
	if e := r.entry(data); !r.odd {
		return e, nil
	}
	e := new(fsmpb.Entry)
	return e, proto.Unmarshal(data, e)
}

// reader decodes the usual fields of an entry, and sets odd on anything else.
type reader struct {
	odd   bool
	texts [8]string // the most recent strings
	next  int       // index in texts

	parties   [4]readParty // the most recent parties
	nextParty int
}

type readParty struct {
	octets []byte
	party  *fsmpb.Party
}

// The wire types, which are the low bits of a tag.
const (
	number = uint64(protowire.VarintType)
	octets = uint64(protowire.BytesType)
)

// field consumes the first field of b, and returns its tag and its varint or bytes.
func (r *reader) field(b []byte) (tag, n uint64, of, rest []byte) {
	if len(b) >= 2 && b[0]|b[1] < 0x80 { // nearly every tag and value or length is one byte
		if tag, n = uint64(b[0]), uint64(b[1]); tag&7 == number {
			return tag, n, nil, b[2:]
		} else if tag&7 == octets && int(n) <= len(b)-2 {
			return tag, 0, b[2 : 2+n], b[2+n:]
		}
	}
	tag, size := protowire.ConsumeVarint(b)
	if size > 0 {
		b = b[size:]
		n, size = protowire.ConsumeVarint(b)
	}
	if size < 0 {
		r.odd = true
		return 0, 0, nil, nil
	}
	b = b[size:]
	switch {
	case tag&7 == number:
		return tag, n, nil, b
	case tag&7 == octets && n <= uint64(len(b)):
		return tag, 0, b[:n], b[n:]
	}
	r.odd = true
	return 0, 0, nil, nil
}

func (r *reader) entry(b []byte) *fsmpb.Entry {
	e := &fsmpb.Entry{Commands: make([]*fsmpb.Command, 0, 1+len(b)/128)}
	for len(b) > 0 && !r.odd {
		var tag, n uint64
		var of []byte
		switch tag, n, of, b = r.field(b); tag {
		case 1<<3 | number:
			e.TimeMs = int64(n)
		case 2<<3 | number:
			e.Level = uint32(n)
		case 3<<3 | octets:
			e.Commands = append(e.Commands, r.command(of))
		case 4<<3 | number:
			e.WallMs = int64(n)
		default:
			r.odd = true
		}
	}
	return e
}

func (r *reader) command(b []byte) *fsmpb.Command {
	if tag, _, of, rest := r.field(b); tag == 1<<3|octets && len(rest) == 0 {
		if c := r.eventFact(of); !r.odd {
			return c
		}
	}
	c := new(fsmpb.Command)
	r.odd = proto.Unmarshal(b, c) != nil
	return c
}

// factCommand allocates a command with its fact at once. The state keeps only what they point to.
type factCommand struct {
	command fsmpb.Command
	kind    fsmpb.Command_Fact
	fact    fsmpb.Fact
}

func (r *reader) eventFact(b []byte) *fsmpb.Command {
	x := new(factCommand)
	x.command.Kind, x.kind.Fact = &x.kind, &x.fact
	f := &x.fact
	for len(b) > 0 && !r.odd {
		var tag, n uint64
		var of []byte
		switch tag, n, of, b = r.field(b); tag {
		case 1<<3 | octets:
			f.Link = r.text(of)
		case 2<<3 | number:
			f.Epoch = n
		case 3<<3 | number:
			f.Ordinal = n
		case 4<<3 | number:
			f.TextSum = uint32(n)
		case 8<<3 | number:
			f.ReceivedMs = int64(n)
		case 10<<3 | octets:
			r.expect(f.Body == nil)
			f.Body = r.callEvent(of)
		case 11<<3 | octets:
			r.expect(f.Body == nil)
			f.Body = r.agentEvent(of)
		case 30<<3 | octets:
			f.Event = r.text(of)
		case 31<<3 | number:
			f.Part = uint32(n)
		case 32<<3 | octets:
			f.Target = r.text(of)
		case 33<<3 | octets:
			f.Subscription = r.text(of)
		case 34<<3 | number:
			f.Sequence = uint32(n)
		case 35<<3 | number:
			f.Restarted = n != 0
		case 36<<3 | number:
			f.Last = n != 0
		case 37<<3 | octets:
			r.expect(f.Verbatim == nil)
			f.Verbatim = r.verbatim(of)
		default:
			r.odd = true
		}
	}
	return &x.command
}

func (r *reader) agentEvent(b []byte) *fsmpb.Fact_Agent {
	e := new(fsmpb.AgentEvent)
	for len(b) > 0 && !r.odd {
		var tag, n uint64
		var of []byte
		switch tag, n, of, b = r.field(b); tag {
		case 1<<3 | number:
			e.Type = fsmpb.EventType(n)
		case 2<<3 | octets:
			e.Via = r.text(of)
		case 3<<3 | octets:
			e.Device = r.text(of)
		case 4<<3 | octets:
			e.AgentId = r.text(of)
		case 5<<3 | octets:
			e.Group = r.text(of)
		case 6<<3 | octets:
			e.Cause = r.text(of)
		case 7<<3 | number:
			e.Pending = fsmpb.AgentState(n)
		case 8<<3 | octets:
			r.expect(len(of) > 0)
			e.Private = slices.Clone(of)
		default:
			r.odd = true
		}
	}
	return &fsmpb.Fact_Agent{Agent: e}
}

// callBody allocates a call event with its subject at once.
type callBody struct {
	body    fsmpb.Fact_Call
	event   fsmpb.CallEvent
	subject fsmpb.SwitchConn
}

func (r *reader) callEvent(b []byte) *fsmpb.Fact_Call {
	x := new(callBody)
	e := &x.event
	x.body.Call = e
	for len(b) > 0 && !r.odd {
		var tag, n uint64
		var of []byte
		switch tag, n, of, b = r.field(b); tag {
		case 1<<3 | number:
			e.Type = fsmpb.EventType(n)
		case 2<<3 | octets:
			e.Via = r.text(of)
		case 3<<3 | octets:
			r.expect(e.Subject == nil)
			e.Subject = &x.subject
			r.connection(of, e.Subject)
		case 4<<3 | octets:
			r.party(of, &e.Device)
		case 5<<3 | number:
			e.Local = fsmpb.ConnectionState(n)
		case 6<<3 | number:
			e.HasLocal = n != 0
		case 7<<3 | octets:
			e.Cause = r.text(of)
		case 8<<3 | octets:
			r.party(of, &e.Calling)
		case 9<<3 | octets:
			r.party(of, &e.Called)
		case 10<<3 | octets:
			r.party(of, &e.LastRedirection)
		case 11<<3 | octets:
			r.party(of, &e.NewDestination)
		case 18<<3 | octets:
			r.data(of, &e.Data)
		case 19<<3 | number:
			e.DataPresent = n != 0
		case 20<<3 | octets:
			e.Linkage = r.text(of)
		case 21<<3 | octets:
			r.expect(len(of) > 0)
			e.Private = slices.Clone(of)
		default:
			r.odd = true
		}
	}
	return &x.body
}

func (r *reader) verbatim(b []byte) *fsmpb.Verbatim {
	v := new(fsmpb.Verbatim)
	for len(b) > 0 && !r.odd {
		var tag uint64
		var of []byte
		switch tag, _, of, b = r.field(b); tag {
		case 1<<3 | octets:
			r.expect(len(of) > 0)
			v.Text = slices.Clone(of)
		case 2<<3 | octets:
			v.Calls = append(v.Calls, r.text(of))
		default:
			r.odd = true
		}
	}
	return v
}

func (r *reader) connection(b []byte, c *fsmpb.SwitchConn) {
	for len(b) > 0 && !r.odd {
		var tag uint64
		var of []byte
		switch tag, _, of, b = r.field(b); tag {
		case 1<<3 | octets:
			c.Call = r.text(of)
		case 2<<3 | octets:
			c.Device = r.text(of)
		default:
			r.odd = true
		}
	}
}

// party decodes a party. Equal parties are shared between events, so an event must be copied before
// one is changed.
func (r *reader) party(b []byte, to **fsmpb.Party) {
	r.expect(*to == nil)
	for _, last := range r.parties[:] {
		if last.party != nil && bytes.Equal(last.octets, b) {
			*to = last.party
			return
		}
	}
	p, all := new(fsmpb.Party), b
	*to = p
	for len(b) > 0 && !r.odd {
		var tag, n uint64
		var of []byte
		switch tag, n, of, b = r.field(b); tag {
		case 1<<3 | number:
			p.Kind = fsmpb.Party_Kind(n)
		case 2<<3 | octets:
			p.Id = r.text(of)
		case 3<<3 | octets:
			p.TypeOfNumber = r.text(of)
		default:
			r.odd = true
		}
	}
	if !r.odd { // an incomplete party must not be reused by the next command
		r.parties[r.nextParty%len(r.parties)] = readParty{all, p}
		r.nextParty++
	}
}

func (r *reader) data(b []byte, to **fsmpb.CallData) {
	r.expect(*to == nil)
	d := new(fsmpb.CallData)
	*to = d
	for len(b) > 0 && !r.odd {
		var tag uint64
		var of []byte
		tag, _, of, b = r.field(b)
		r.expect(len(of) > 0)
		switch tag {
		case 1<<3 | octets:
			d.Correlator = slices.Clone(of)
		case 2<<3 | octets:
			d.UserData = slices.Clone(of)
		case 3<<3 | octets:
			d.AccountCode = slices.Clone(of)
		default:
			r.odd = true
		}
	}
}

// text decodes a string. Links, causes and devices repeat, so recent strings are reused.
func (r *reader) text(b []byte) string {
	for _, s := range r.texts[:] { // an array would be copied
		if s == string(b) {
			return s
		}
	}
	r.expect(utf8.Valid(b))
	s := string(b)
	r.texts[r.next%len(r.texts)] = s
	r.next++
	return s
}

// expect sets odd unless a condition holds. A repeated message would have to be merged, and empty
// bytes differ from none.
func (r *reader) expect(usual bool) { r.odd = r.odd || !usual }
