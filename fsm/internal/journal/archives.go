package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// An archive is a client that copies a switch's ended calls and agent changes. Its queue holds the agent
// changes, and makes the journal keep the calls. The queue lasts as long as the client has the right.

// ArchiveRight is the entry of Client.May that an archive needs.
const ArchiveRight = "archive"

// changesPerCall is the number of agent changes that an archive's queue holds for each call of its backlog.
const changesPerCall = 4

// ArchiveQueue returns a client's queue for a switch. If it has none, that is one which is not stored.
func ArchiveQueue(s *state.Data, client, sw string) *fsmpb.Webhook {
	name := "archive " + client + "@" + sw // no webhook's name has a space
	if w, ok := s.Webhooks.Get(name); ok {
		return w
	}
	return &fsmpb.Webhook{Name: name, Switch: sw, Filter: &fsmpb.EventFilter{Types: []fsmpb.JournalEvent_Type{fsmpb.JournalEvent_AGENT}}}
}

// Archived is the number up to which an archive has a journal's ended calls, or can no longer get them.
func Archived(a *fsmpb.ArchiveProgress, j *fsmpb.Journal) uint64 {
	if a.EndedEpoch != j.EndedEpoch {
		return j.Ended.Floor
	}
	return max(a.Calls, j.Ended.Floor)
}

func (t *Journals) mayArchive(client string) bool {
	return slices.Contains(t.Clients.At(client).GetMay(), ArchiveRight)
}

// ArchiveProgress stores an archive's position. It can go back, as the archive's database can.
func (t *Journals) ArchiveProgress(c *fsmpb.ArchiveProgress) state.Result {
	switch j := t.Journals.At(c.Switch); {
	case t.Level < state.LevelArchives:
		return state.Refuse("operation", "serviceNotSupported", "archive: it needs feature level %d; upgrade all nodes first", state.LevelArchives)
	case j == nil || !t.mayArchive(c.Client):
		return state.Refuse("operation", "objectNotKnown", "archive: switch %.40q has no journal, or the cluster has no client %.40q with that right", c.Switch, c.Client)
	case c.Events > j.Events.Last || c.Calls > j.Ended.Last || c.Backlog > maxBacklog/changesPerCall:
		return state.Refuse("operation", "valueOutOfRange", "archive of client %s: invalid position or backlog", c.Client)
	}
	w := copyQueue(ArchiveQueue(t.Data, c.Client, c.Switch))
	if w.Kept != nil && c.Events < w.Position { // acknowledged entries are only in the journal
		w.Kept.Lost = max(w.Kept.Lost, min(w.Position, t.Journals.At(c.Switch).Events.Floor))
	}
	w.Archive, w.Position, w.Backlog = proto.CloneOf(c), c.Events, c.Backlog*changesPerCall
	t.trimBacklog(w)
	return state.Result{}
}

// dropArchives deletes the queues of the clients that have lost the right.
func (t *Journals) dropArchives() {
	for _, w := range slices.Collect(t.Webhooks.Values()) {
		if w.Archive != nil && !t.mayArchive(w.Archive.Client) {
			t.DeleteWebhook(w.Name)
		}
	}
}

// callLimit is the number of ended calls that a journal may have. An archive that lacks the oldest one
// raises it to its backlog.
func (t *Journals) callLimit(j *fsmpb.Journal) uint64 {
	limit := t.MaxCallRecords()
	for w := range t.Webhooks.Values() {
		if w.Archive != nil && w.Switch == j.Switch && Archived(w.Archive, j) == j.Ended.Floor {
			limit = max(limit, uint64(w.Archive.Backlog))
		}
	}
	return limit
}
