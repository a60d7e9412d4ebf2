package secret

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Limits of a vault.
const (
	Life       = 3 * time.Minute // as long as a session outlives its client by default
	maxBytes   = 16 << 20
	entryBytes = 128       // memory that an entry takes beside its value
	batchBytes = 256 << 10 // of one response
	// FetchLimit is how long a client's stream waits for another node.
	FetchLimit = 500 * time.Millisecond
	// retryAfter is the pause after a failed fetch, so that a replay waits for a dead node only once.
	retryAfter = 2 * time.Second
)

// Call sends a request to another node's Serve and returns the response.
type Call func(ctx context.Context, node string, request []byte) ([]byte, error)

// Vault is one node's secret values. A nil Vault keeps nothing.
type Vault struct {
	node string
	call Call
	turn chan struct{} // one slot: one fetch serves all clients that wait

	mu     sync.Mutex
	next   uint64
	values map[key][]byte
	order  []entry // oldest first
	bytes  int
	failed map[string]time.Time
}

type key struct {
	node   string
	number uint64
}

type entry struct {
	key
	at time.Time
}

// New makes the vault of a node. Numbers start at the time in nanoseconds, so that a restarted
// node does not reuse one.
func New(node string, call Call) *Vault {
	return &Vault{
		node: node, call: call, turn: make(chan struct{}, 1), next: uint64(time.Now().UnixNano()),
		values: make(map[key][]byte), failed: make(map[string]time.Time),
	}
}

// Put keeps a value and returns its reference.
func (v *Vault) Put(value []byte) *fsmpb.SecretRef {
	if v == nil {
		return new(fsmpb.SecretRef)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.next++
	v.keep(key{v.node, v.next}, value)
	return &fsmpb.SecretRef{Node: v.node, Number: v.next}
}

func (v *Vault) keep(k key, value []byte) {
	if _, ok := v.values[k]; !ok {
		v.values[k], v.order = value, append(v.order, entry{k, time.Now()})
		v.bytes += entryBytes + len(value)
	}
	v.expire()
}

func (v *Vault) expire() {
	for len(v.order) > 0 && (v.bytes > maxBytes || time.Since(v.order[0].at) > Life) {
		k := v.order[0].key
		v.bytes -= entryBytes + len(v.values[k])
		delete(v.values, k)
		v.order = v.order[1:]
	}
}

// Get returns a value that this node has. If it has none, remote reports whether Fetch may find it.
func (v *Vault) Get(ref *fsmpb.SecretRef) (value []byte, remote bool) {
	if v == nil || ref == nil {
		return nil, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.expire()
	value, ok := v.values[key{ref.Node, ref.Number}]
	return value, !ok && ref.Node != v.node && time.Since(v.failed[ref.Node]) >= retryAfter
}

// Fetch copies a value from the node that has it, together with that node's later values.
func (v *Vault) Fetch(ctx context.Context, ref *fsmpb.SecretRef) {
	select {
	case v.turn <- struct{}{}:
		defer func() { <-v.turn }()
	case <-ctx.Done():
		return
	}
	if _, remote := v.Get(ref); !remote {
		return
	}
	batch, err := v.call(ctx, ref.Node, binary.AppendUvarint(nil, ref.Number))
	v.mu.Lock()
	defer v.mu.Unlock()
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) { // a client that disconnects says nothing about the node
		v.failed[ref.Node] = time.Now()
	}
	for number := ref.Number; err == nil && len(batch) > 0; number++ {
		size, n := binary.Uvarint(batch)
		if n <= 0 || size > uint64(len(batch)-n) {
			return
		}
		v.keep(key{ref.Node, number}, batch[n:n+int(size)])
		batch = batch[n+int(size):]
	}
}

// Serve responds to another node's Fetch.
func (v *Vault) Serve(request []byte) (batch []byte) {
	number, _ := binary.Uvarint(request)
	v.mu.Lock()
	defer v.mu.Unlock()
	v.expire()
	for ; len(batch) < batchBytes; number++ {
		value, ok := v.values[key{v.node, number}]
		if !ok {
			break
		}
		batch = append(binary.AppendUvarint(batch, uint64(len(value))), value...)
	}
	return batch
}
