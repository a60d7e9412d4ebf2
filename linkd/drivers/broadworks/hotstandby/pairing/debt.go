package pairing

import "slices"

// Debt has the events that were committed before a claim, and whose copies had not arrived by then. The new
// active link must skip those copies.
type Debt[T any] struct{ owed []Event[T] }

// Debt returns that of a claim at this moment. The device must be covered.
func (d *Device[T]) Debt() Debt[T] { return Debt[T]{slices.Clone(d.Owed())} }

// Skips reports whether a received event is an owed copy, and removes it if so.
func (d *Debt[T]) Skips(e Event[T]) bool {
	if i := indexOf(d.owed, e.Sum); i >= 0 {
		d.owed = slices.Delete(d.owed, i, i+1)
		return true
	}
	if e.Setting != "" { // a setting's events are in order, so its earlier values will not come
		d.owed = slices.DeleteFunc(d.owed, func(o Event[T]) bool { return o.Setting == e.Setting })
	}
	return false
}

// IsOpen reports whether a copy is owed that a barrier would wait for.
func (d *Debt[T]) IsOpen() bool { return slices.ContainsFunc(d.owed, hasBarrier) }

// DropMissing drops the copies that a barrier has shown to be missing.
func (d *Debt[T]) DropMissing() { d.owed = slices.DeleteFunc(d.owed, hasBarrier) }

func hasBarrier[T any](e Event[T]) bool { return e.Setting == "" }
