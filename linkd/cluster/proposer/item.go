package proposer

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/wellformed"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// item is one command on its way. It is encoded once: entries and proposals are
// put together of such encodings.
type item struct {
	data    []byte
	level   uint32    // that a node needs to understand it
	at      time.Time // when it came
	secret  []byte    // of a client's command; nil if there is none
	key     secretKey
	attempt *attempt // of a keyed request with a secret; otherwise nil
	local   bool     // may not be handed on: it was handed to us
	patient bool     // can wait for others
	fact    bool     // it comes from a link
	client  bool     // a command of a client's session
	ctx     context.Context
	answer  chan answer // one slot; nil for a stream's

	stream  *stream
	ordinal uint64
}

type answer struct {
	result fsm.Result
	err    error
}

var commandSchema = wellformed.For(new(fsmpb.Command))

// newItem encodes a command. A text that isn't UTF-8 is an error: no node could
// read an entry with it.
func (p *Proposer) newItem(c *fsmpb.Command, secret []byte) (*item, error) {
	data, err := c.MarshalVT()
	if err == nil {
		err = commandSchema.Check(data) // the generated encoder does not
	}
	if err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	if len(data) > p.o.EntryBytes {
		return nil, fmt.Errorf("a command of %d bytes exceeds the Raft log entry limit of %d", len(data), p.o.EntryBytes)
	}
	it := &item{data: data, level: fsm.Needs(c), at: time.Now(), patient: patient(c), fact: c.GetFact() != nil, client: c.GetClient() != nil}
	if k := c.GetClient(); k != nil && secret != nil {
		it.secret, it.key = secret, secretKey{k.Session, k.Attachment, k.Ordinal}
	}
	if k := c.GetKeyedRequest(); k != nil && secret != nil {
		it.secret, it.key = secret, secretKey{ordinal: k.Secret}
		it.attempt = &attempt{k.Client, k.Key, k.AskedMs}
	}
	return it, nil
}

// expired returns a client's command with the earliest time of request. An attempt may still be reading the
// original.
func (it *item) expired() *item {
	c := new(fsmpb.Command)
	if proto.Unmarshal(it.data, c) != nil || c.GetClient() == nil {
		return it
	}
	c.GetClient().AskedMs = 1 // 0 would mean that it is unknown
	changed := *it
	changed.data, _ = c.MarshalVT() // it was encoded before
	return &changed
}

// size is the most that the command takes of an entry, or of a proposal with its secret.
func (it *item) size() int { return len(it.data) + len(it.secret) + 8 }

func sizeOf(batch []*item) (n int) {
	for _, it := range batch {
		n += it.size()
	}
	return n
}

// The numbers of the fields of an Entry and a Proposal.
const (
	entryTime        protowire.Number = 1
	entryLevel       protowire.Number = 2
	entryCommands    protowire.Number = 3
	entryWall        protowire.Number = 4
	proposalCommands protowire.Number = 1
)

// entryOf is an encoded fsmpb.Entry.
func entryOf(timeMS, wallMS int64, batch []*item) []byte {
	level := uint32(1)
	if wallMS != 0 {
		level = fsm.LevelWallTime
	}
	for _, it := range batch {
		level = max(level, it.level)
	}
	b := make([]byte, 0, sizeOf(batch)+32)
	b = protowire.AppendVarint(protowire.AppendTag(b, entryTime, protowire.VarintType), uint64(timeMS))
	b = protowire.AppendVarint(protowire.AppendTag(b, entryLevel, protowire.VarintType), uint64(level))
	b = appendCommands(b, entryCommands, batch)
	if wallMS != 0 {
		b = protowire.AppendVarint(protowire.AppendTag(b, entryWall, protowire.VarintType), uint64(wallMS))
	}
	return b
}

// proposalOf is an encoded fsmpb.Proposal.
func proposalOf(batch []*item) ([]byte, error) {
	secrets := new(fsmpb.Proposal)
	for _, it := range batch {
		if it.secret != nil {
			secrets.Secrets = append(secrets.Secrets, it.key.with(it.secret))
		}
	}
	b := appendCommands(make([]byte, 0, sizeOf(batch)), proposalCommands, batch)
	return proto.MarshalOptions{}.MarshalAppend(b, secrets)
}

func appendCommands(b []byte, field protowire.Number, batch []*item) []byte {
	for _, it := range batch {
		b = protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), it.data)
	}
	return b
}
