package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Calls changes the live calls and the tombstones of ended ones.
type Calls struct {
	*state.Txn
	table          state.Writer[uint64, *fsmpb.Call]
	tombstoneTable state.Writer[uint64, *fsmpb.Tombstone]
	clientIDTable  state.Writer[uint64, *fsmpb.ClientCallID]
	switchTable    state.Writer[string, *fsmpb.Switch]
	devices        *Devices
	notify         *Observers
}

func (t *Calls) Put(c *fsmpb.Call) {
	c.Version, c.ChangedMs = t.Index, t.TimeMS
	t.table.Put(c)
}

func (t *Calls) Edit(c *fsmpb.Call, change func(*fsmpb.Call)) {
	c = state.CopyCall(c)
	change(c)
	t.Put(c)
}

// AddTombstone stores an ended call until its deadline.
func (t *Calls) AddTombstone(b *fsmpb.Tombstone) {
	t.tombstoneTable.Put(b)
	t.SetDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(b.Call), max(b.DueMs, b.AttachedUntilMs))
}

// DropTombstone removes a tombstone and its deadline.
func (t *Calls) DropTombstone(id uint64) {
	t.tombstoneTable.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_TOMBSTONE, state.Decimal(id))
}
