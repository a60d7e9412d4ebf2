package footprint

import (
	"cmp"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// Measured bytes of the live heap.
const (
	nodeBytes      = trace.Kept + 32<<20 // the buffers of a fixed size
	deviceBytes    = 6 << 10             // with its share of calls and monitors in bench scale
	feedOverhead   = 150                 // of a feed record, beside its encoding
	eventOverhead  = 150                 // of a journal's event, beside the bytes that its limit counts
	recordOverhead = 580                 // the same of a call record, with its summary in a report index
	changeOverhead = 80                  // the same of an agent change, which has no uncounted bytes
)

// Encoded bytes of ordinary items. A journal's own average applies once it has minSample items.
const (
	usualFeedRecord  = 150
	usualEvent       = 150
	usualRecord      = 200
	usualAgentChange = 64
	minSample        = 1000
)

// Limits of the state machine that are not settings.
const (
	journalEvents = 50_000
	bytesPerItem  = 512 // a limit on items also bounds their average size
)

// Heap is a node's live heap at the configured limits, in bytes.
type Heap struct {
	Node    uint64 // fixed buffers, devices, calls and monitors
	Feed    uint64
	Events  uint64 // of the journals
	Records uint64 // up to limits.call_records
	Backlogs
}

// Live is the sum of all parts.
func (h Heap) Live() uint64 { return h.Node + h.Feed + h.Events + h.Records + h.Backlogs.total() }

// Peak is the memory of a process without GOMEMLIMIT, whose heap doubles between two collections.
// The runtime adds an eighth.
func (h Heap) Peak() uint64 { return max(h.Least(), (2*h.Live()-h.undoubled)*9/8) }

// Least is the lowest GOMEMLIMIT that leaves the garbage collector room to work.
func (h Heap) Least() uint64 { return h.Live() + h.Live()/4 }

// Estimate returns the heap that a state grows to. It ignores timers.call_retention, whose effect
// depends on the call rate.
func Estimate(v *fsm.State) (h Heap) {
	devices := 0
	for sw := range v.Switches() {
		devices += v.Census(sw.Name).Devices
		if j, ok := v.Journal(sw.Name); ok {
			size := averageSize(j.Events, usualEvent)
			h.Events += capacity(journalEvents, size) * (withRoom(size) + eventOverhead)
			h.Records += fullRecords(j, recordLimit(v))
		}
	}
	h.Node = nodeBytes + uint64(devices)*deviceBytes
	h.Feed = fullFeed(v.Settings(), devices)
	h.Backlogs = expectedBacklogs(v)
	return h
}

func recordLimit(v *fsm.State) uint64 {
	return uint64(cmp.Or(v.Settings().CallRecords, fsm.DefaultCallRecords))
}

func fullRecords(j *fsmpb.Journal, limit uint64) uint64 {
	size := averageSize(j.GetEnded(), usualRecord)
	return capacity(limit, size) * (withRoom(size) + recordOverhead)
}

// withRoom adds an item's share of the spare room in its segment.
func withRoom(size uint64) uint64 { return size * 9 / 8 }

func averageSize(s *fsmpb.Span, usual uint64) uint64 {
	items := s.GetLast() - s.GetFloor()
	if items < minSample {
		return usual
	}
	return s.Bytes / items
}

// capacity is the number of items of a size that a limit allows.
func capacity(limit, size uint64) uint64 { return limit * bytesPerItem / max(size, bytesPerItem) }

func fullFeed(s *fsmpb.Settings, devices int) uint64 {
	inEffect := func(l fsm.SizedLimit, stored uint64) uint64 {
		if l.Grows(s, stored) {
			return l.For(devices)
		}
		return stored
	}
	records, bytes, _ := fsm.SizedLimits()
	kept := min(inEffect(records, uint64(s.FeedRecords)), inEffect(bytes, s.FeedBytes)/usualFeedRecord)
	return kept * (usualFeedRecord + feedOverhead)
}
