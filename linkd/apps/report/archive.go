package report

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// pageBytes bounds the stored size of a page's calls, and of its agent changes.
const pageBytes = 256 << 10

// The reasons for a gap that only an archive has.
const (
	callsOverrun  = "overrun"       // calls expired before it read them
	agentsOverrun = "agent_overrun" // it lacks agent changes
)

// ErrBehind means that a cursor is from a later state.
var ErrBehind = errors.New("the state is behind the cursor")

// ArchivePage is the response of /v1/archive/records. openapi.json describes its fields.
type ArchivePage struct {
	Switch       string            `json:"switch"`
	Calls        []*appevent.Call  `json:"calls"`
	AgentChanges []*appevent.Event `json:"agent_changes"`
	Gaps         []Gap             `json:"gaps"`
	Cursor       string            `json:"cursor"`
	Until        string            `json:"until,omitempty"`
	More         bool              `json:"more"`
}

// place is an archive's position in one list. Its wall time outlasts a restore or a recovery, which its
// number does not, and dates a gap.
type place struct {
	origin, number uint64
	timeMS         int64
}

const archiveCursorFormat = "%x-%d-%d.%x-%d-%d.%d-%d"

// ArchiveReader reads a switch's ended calls and agent changes for an archive.
type ArchiveReader struct {
	v             *fsm.State
	viewer        appevent.Viewer
	client        string
	journal       *fsmpb.Journal
	queue         *fsmpb.Webhook
	calls, events place
	// settledMS is the wall time before which the archive awaits no record and no end of an outage.
	settledMS int64
	// inheritedMS is settledMS of the journal before a restore or recovery. The present journal's outages
	// apply to the archive only from then on.
	inheritedMS int64
	// The cursor's places are not in the kept lists, so the reader starts from their beginnings.
	callsRestart, eventsRestart bool
}

// NewArchiveReader starts at a page's cursor, or without one at the oldest records. The switch must have a journal.
func NewArchiveReader(v *fsm.State, viewer appevent.Viewer, client, cursor string) (*ArchiveReader, error) {
	j, _ := v.Journal(viewer.Switch)
	r := &ArchiveReader{v: v, viewer: viewer, client: client, journal: j, queue: v.ArchiveQueue(client, j.Switch)}
	if cursor != "" {
		_, err := fmt.Sscanf(cursor, archiveCursorFormat, &r.calls.origin, &r.calls.number, &r.calls.timeMS, &r.events.origin, &r.events.number, &r.events.timeMS,
			&r.settledMS, &r.inheritedMS)
		if err != nil || r.cursor() != cursor {
			return nil, fmt.Errorf("cursor %.100q is not one that /v1/archive/records has returned", cursor)
		}
	}
	r.calls.origin = r.calls.cursors().InEnded(v, j).Origin
	r.events.origin = r.events.cursors().InEvents(v, j).Origin
	r.callsRestart = r.calls.moveInto(appevent.EndedOrigin(v, j), j.Ended.Floor)
	released := min(r.queue.Position, j.Events.Floor)
	origin := appevent.Origin(v, j.Switch, j.Epoch)
	if origin != r.events.origin {
		r.inheritedMS = r.settledMS
	}
	r.eventsRestart = r.events.moveInto(origin, max(v.QueueFloor(r.queue), released))
	if r.calls.number > j.Ended.Last || r.events.number > j.Events.Last {
		return nil, ErrBehind
	}
	return r, nil
}

func (p place) cursors() appevent.Cursors {
	return appevent.Cursors{{Origin: p.origin, Number: p.number}}
}

// moveInto moves a place to the beginning of a list unless it is in that list, and reports whether it did.
func (p *place) moveInto(origin, floor uint64) bool {
	if p.origin == origin && p.number >= floor {
		return false
	}
	p.origin, p.number = origin, floor
	return true
}

func (r *ArchiveReader) cursor() string {
	return fmt.Sprintf(archiveCursorFormat, r.calls.origin, r.calls.number, r.calls.timeMS, r.events.origin, r.events.number, r.events.timeMS,
		r.settledMS, r.inheritedMS)
}

// Progress returns the command that acknowledges the reader's place.
func (r *ArchiveReader) Progress(backlog uint32) *fsmpb.ArchiveProgress {
	return &fsmpb.ArchiveProgress{
		Client: r.client, Switch: r.journal.Switch, Backlog: backlog, Events: r.events.number, Calls: r.calls.number, EndedEpoch: r.journal.EndedEpoch,
	}
}

// Page reads the next records. Call it once.
func (r *ArchiveReader) Page() *ArchivePage {
	page := &ArchivePage{Switch: r.journal.Switch, Gaps: r.callGaps()}
	r.readCalls(page)
	r.readAgentChanges(page)
	untilMS := r.untilMS()
	r.settledMS = untilMS
	for _, g := range page.Gaps {
		if g.Reason == Outage && g.ToMS == 0 {
			r.settledMS = min(untilMS, g.FromMS)
		}
	}
	page.Cursor, page.Until = r.cursor(), appevent.Time(untilMS)
	return page
}

// untilMS is the time up to which the archive has read. It stops at the oldest visit of a live call,
// because a visit is archived only with its ended call. It also stops at a provisional outage, which an
// archive could not withdraw.
func (r *ArchiveReader) untilMS() int64 {
	ms := min(r.calls.timeMS, r.events.timeMS)
	for _, x := range visitsOf(LiveCalls(r.v)[r.journal.Switch]) {
		ms = min(ms, x.EnteredMs)
	}
	for _, o := range r.journal.Outages {
		if o.Provisional {
			ms = min(ms, o.FromMs)
		}
	}
	return ms
}

func (r *ArchiveReader) nowMS() int64 { return r.v.WallMS(r.v.TimeMS()) }

// callGaps lists the gaps that the archive may not have yet.
func (r *ArchiveReader) callGaps() []Gap {
	gaps, j, readMS := []Gap{}, r.journal, r.calls.timeMS
	switch {
	case readMS == 0:
		gaps = append(gaps, Gap{j.Switch, NoRecords, Period{0, j.CoveredMs}})
	case r.callsRestart && readMS < j.CoveredMs:
		gaps = append(gaps, Gap{j.Switch, callsOverrun, Period{readMS, j.CoveredMs}})
	}
	// A new outage can come with earlier ones, so the archive then receives those again.
	isNew := func(o *fsmpb.Outage) bool { return o.ToMs == 0 || o.ToMs >= min(readMS, r.settledMS) }
	if !slices.ContainsFunc(j.Outages, isNew) {
		return gaps
	}
	for _, o := range j.Outages {
		if o.Cause == "" && !isNew(o) { // it may be a merger, which would overwrite the archive's first part of it
			continue
		}
		if !o.Provisional && (o.ToMs == 0 || o.ToMs > r.inheritedMS) {
			gaps = append(gaps, Gap{j.Switch, Outage, Period{max(o.FromMs, r.inheritedMS), o.ToMs}})
		}
	}
	return gaps
}

func (r *ArchiveReader) readCalls(page *ArchivePage) {
	page.Calls = []*appevent.Call{}
	for size := 0; r.calls.number < r.journal.Ended.Last; {
		if size >= pageBytes {
			page.More = true
			return
		}
		r.calls.number++
		c, ok := r.v.EndedCall(page.Switch, r.calls.number)
		if !ok {
			continue
		}
		size += c.SizeVT()
		r.calls.timeMS = max(r.calls.timeMS, c.ChangedMs)
		if call := r.viewer.Call(r.v, c); call != nil {
			page.Calls = append(page.Calls, call)
		}
	}
	r.calls.timeMS = r.nowMS()
}

func (r *ArchiveReader) readAgentChanges(page *ArchivePage) {
	page.AgentChanges = []*appevent.Event{}
	if r.eventsRestart {
		r.restartAgents(page)
	}
	size := 0
	for x := range r.v.Queued(r.queue, r.events.number) {
		if size >= pageBytes {
			page.More = true
			return
		}
		e := fsm.EventOf(x)
		size += len(x.Event)
		r.events.number, r.events.timeMS = x.Number, e.TimeMs
		id := appevent.Cursor{Origin: appevent.Origin(r.v, page.Switch, x.Epoch), Number: x.Number}
		page.AgentChanges = append(page.AgentChanges, r.viewer.Events(r.v, id, e)...)
	}
	r.events.number, r.events.timeMS = r.journal.Events.Last, r.nowMS()
}

// restartAgents reports the time before the oldest kept change as a gap. An agent whose state is older than
// that gets a change at the gap's end.
func (r *ArchiveReader) restartAgents(page *ArchivePage) {
	keptMS := r.nowMS()
	for x := range r.v.Queued(r.queue, r.events.number) {
		keptMS = fsm.EventOf(x).TimeMs
		break
	}
	if keptMS <= r.events.timeMS {
		return
	}
	page.Gaps = append(page.Gaps, Gap{page.Switch, agentsOverrun, Period{r.events.timeMS, keptMS}})
	kept := appevent.Time(keptMS)
	for i, a := range r.viewer.LoggedOn(r.v) {
		if a.Since < kept {
			id := fmt.Sprintf("state%d-%d", keptMS, i)
			page.AgentChanges = append(page.AgentChanges, &appevent.Event{ID: id, Type: appevent.AgentChanged, Time: kept, Switch: page.Switch, Agent: a})
		}
	}
}
