package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Tables are the tables that the model changes. Of a switch it changes only Watched, Lingered and KeptIds.
type Tables struct {
	Calls         state.Writer[uint64, *fsmpb.Call]
	Tombstones    state.Writer[uint64, *fsmpb.Tombstone]
	Devices       state.Writer[string, *fsmpb.Device]
	Switches      state.Writer[string, *fsmpb.Switch]
	ClientCallIDs state.Writer[uint64, *fsmpb.ClientCallID]
}

// New returns the model's two halves. The caller fills in notify before it applies a command.
func New(txn *state.Txn, w Tables, notify *Observers) (*Calls, *Devices) {
	calls := &Calls{Txn: txn, table: w.Calls, tombstoneTable: w.Tombstones, switchTable: w.Switches, clientIDTable: w.ClientCallIDs, notify: notify}
	calls.devices = &Devices{Txn: txn, table: w.Devices, switchTable: w.Switches, calls: calls, notify: notify}
	return calls, calls.devices
}

// Observers are the model's only calls into higher layers. They are synchronous, because the order
// of the records that an observer emits is part of the state hash.
type Observers struct {
	Streams interface {
		// Relaying reports whether the fact being applied carries a message for relayed streams.
		Relaying() bool
		// ReservedID returns the ID under which clients already know a new call, or 0.
		ReservedID(src *Source, callID string) uint64
		// Lags reports whether the present fact's stream has yet to carry the start of the call with an ID,
		// or, if exit is set, its own exit from that call.
		Lags(callID string, exit bool) bool
		// Agrees reports whether a device has a relayed stream that is as a snapshot says.
		Agrees(src *Source, device string, calls []*fsmpb.SnapshotCall) bool
		// AgentChanged precedes an agent's record.
		AgentChanged(sw string, ch *fsmpb.AgentChange)
		// Unwatched reports that the switch sends no more events for a device.
		Unwatched(*fsmpb.Device)
		// PartyRenamed reports that what a call's events named as an external party is a monitored device.
		PartyRenamed(call uint64, name, device string)
		// GapBegan reports that events of a device may be missing.
		GapBegan(*fsmpb.Device)
		// VoidAllIDs reports that from now on any of a switch's call IDs may mean another call.
		VoidAllIDs(sw string)
		// ClearStuck reports that a device's snapshots have lacked one of the model's calls for some time.
		ClearStuck(d *fsmpb.Device, call uint64)
		// Repair follows the comparison of a device's calls with a snapshot, on a relayed switch.
		Repair(Comparison)
	}
	Monitors interface {
		// CallEnded reports that a call was cleared, or retired into another if that is not 0.
		CallEnded(c *fsmpb.Call, into uint64)
		// AnswerPending follows a device's resync.
		AnswerPending(d *fsmpb.Device, timedOut bool)
	}
	Intents interface {
		// FeaturesReported follows the switch's report of a device's agents or features.
		FeaturesReported(*fsmpb.Device, FeatureReport)
		// SettleAll follows the resync of one of a switch's devices.
		SettleAll(sw string)
	}
	Routes interface {
		// TreatmentChanged reports that an announcement or music started or stopped at a device.
		TreatmentChanged(c *fsmpb.Call, device string, playing bool)
		// Dequeued reports that some connection left the queued state.
		Dequeued()
	}
	Gaps interface {
		// Lost reports that events of a device, or with "" of all, may be missing.
		Lost(sw, device string)
		// LossReported is Lost for the moment at which clients receive messagesLost.
		LossReported(sw, device string)
		// StuckCall reports that a device's snapshot has cleared a connection that was unchanged since a log time.
		StuckCall(sw, device string, sinceMS int64)
		// HarmlessRestart reports that a monitor which was restarted at a wall time has missed nothing.
		HarmlessRestart(sw string, sinceMS int64)
		// HasLoss reports whether the present command has called Lost or LossReported for a device.
		HasLoss(sw, device string) bool
		// Distrust reports a lasting difference between the model and a snapshot.
		Distrust(sw string)
	}
	Alarms interface {
		// StuckCallCleared reports a call that ended because the switch no longer had it.
		StuckCallCleared(sw string)
	}
	Journals interface {
		// DeviceRemoved reports that a device was removed from a switch that remains.
		DeviceRemoved(*fsmpb.Device)
	}
}

// Comparison is the result of comparing a device's calls with a snapshot.
type Comparison struct {
	Device    string
	Snapshot  *fsmpb.DeviceSnapshot
	Conflict  bool            // the snapshot could not settle everything
	Ambiguous map[uint64]bool // the model's calls that match several of the snapshot's; never ranged over
	Outdated  map[string]bool // the snapshot's call IDs that the switch has reused since; never ranged over
	// Persists is set if the stream has no gap. It notes a difference in an object, which a fact
	// changed last, and reports whether it has lasted long enough to be repaired.
	Persists func(object string, epoch, ordinal uint64) bool
}

// FeatureReport names the features of a device whose state the switch has reported.
type FeatureReport struct {
	Agents         bool
	AgentID, Group string // if not empty, only this agent or group
	DND            bool
	AllForwarding  bool
	Forwarding     *fsmpb.Forward // only this type of forwarding
}
