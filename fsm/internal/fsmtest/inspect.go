package fsmtest

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Inner returns the machine behind the public type.
func Inner(m *fsm.Machine) *machine.Machine { return machine.Of((*machine.Handle)(m)) }

// LayersOf returns a machine's layers, for changes that bypass the log.
func LayersOf(m *fsm.Machine) *machine.Layers { return Inner(m).Layers() }

// Begin starts an entry whose commands the test applies itself.
func Begin(m *fsm.Machine, index, term uint64, timeMS int64) *machine.Layers {
	t := LayersOf(m)
	t.Begin(index, term, timeMS)
	return t
}

// Live returns a State that changes with the machine.
func Live(m *fsm.Machine) *fsm.State { return (*fsm.State)(LayersOf(m).Store.Live()) }

// DataOf returns the tables behind a State.
func DataOf(s *fsm.State) *state.Data { return state.DataOf((*state.View)(s)) }

// Data returns a machine's live tables.
func Data(m *fsm.Machine) *state.Data { return LayersOf(m).Txn.Data }
