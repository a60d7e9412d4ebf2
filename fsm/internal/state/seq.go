package state

import "iter"

func Any[V any](seq iter.Seq[V], fits func(V) bool) bool {
	for v := range seq {
		if fits(v) {
			return true
		}
	}
	return false
}

// OfSwitch collects a switch's objects, so that their table may change while the caller ranges over
// them.
func OfSwitch[V interface{ GetSwitch() string }](all iter.Seq[V], sw string) (list []V) {
	for v := range all {
		if v.GetSwitch() == sw {
			list = append(list, v)
		}
	}
	return list
}

func Values[K any, V any](seq iter.Seq2[K, V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for _, v := range seq {
			if !yield(v) {
				return
			}
		}
	}
}

func Keys[K any, V any](seq iter.Seq2[K, V]) iter.Seq[K] {
	return func(yield func(K) bool) {
		for k := range seq {
			if !yield(k) {
				return
			}
		}
	}
}
