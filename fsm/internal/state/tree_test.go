package state

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// checkTree compares a tree with a map, by lookups and by walks from a key in both directions.
func checkTree(t *testing.T, got *tree, want map[uint64]int, from uint64) {
	t.Helper()
	keys := slices.Sorted(maps.Keys(want))
	i, found := slices.BinarySearch(keys, from)
	below := slices.Clone(keys[:i])
	if found {
		below = append(below, from)
	}
	slices.Reverse(below)
	for d, keys := range map[direction][]uint64{ascending: keys[i:], descending: below} {
		var walked []uint64
		got.walkNumber(from, d, func(k uint64, v any) bool {
			if again, _ := got.getNumber(k); v != want[k] || again != v {
				t.Fatalf("key %d: walked %v, found %v, want %d", k, v, again, want[k])
			}
			walked = append(walked, k)
			return true
		})
		if !slices.Equal(walked, keys) {
			t.Fatalf("walk from %d in direction %d: %v, want %v", from, d, walked, keys)
		}
	}
	if _, ok := got.getNumber(from); ok != found || got.size != len(want) {
		t.Fatalf("key %d found: %t, want %t; size %d, want %d", from, ok, found, got.size, len(want))
	}
}

func TestTreeAndItsCopiesEqualMaps(t *testing.T) {
	const steps, keys = 24_000, 3000
	for name, key := range map[string]func(r *rand.Rand, step int) uint64{
		"random":     func(r *rand.Rand, _ int) uint64 { return r.Uint64N(keys) },
		"ascending":  func(r *rand.Rand, step int) uint64 { return uint64(step/2+r.IntN(3)) % keys },
		"descending": func(r *rand.Rand, step int) uint64 { return uint64((steps-step)/2+r.IntN(3)) % keys },
	} {
		t.Run(name, func(t *testing.T) {
			type version struct {
				tree
				want map[uint64]int
			}
			r, now := rand.New(rand.NewPCG(1, 2)), version{want: map[uint64]int{}}
			var copies []version
			for step := range steps {
				k := key(r, step)
				had, has := now.want[k]
				var old any
				var ok bool
				if growing := step/(steps/4)%2 == 0; growing == (r.IntN(20) > 0) {
					old, ok = now.setNumber(k, step)
					now.want[k] = step
				} else {
					old, ok = now.deleteNumber(k)
					delete(now.want, k)
				}
				if ok != has || has && old != had {
					t.Fatalf("step %d: key %d had %v, %t; want %d, %t", step, k, old, ok, had, has)
				}
				if r.IntN(5) == 0 {
					now.freeze()
				}
				if step%400 == 0 { // go on with the copy, which is as good as the original
					copies = append(copies, version{want: maps.Clone(now.want)})
					copies[len(copies)-1].tree, now.tree = now.tree, now.copy()
				}
			}
			for _, v := range append(copies, now) {
				checkTree(t, &v.tree, v.want, r.Uint64N(keys))
			}
			for k := range now.want {
				now.deleteNumber(k)
			}
			checkTree(t, &now.tree, nil, 0)
		})
	}
}

// Long calls stay behind among the IDs of ended ones.
func TestTreeShrinksWithItsEntries(t *testing.T) {
	var x tree
	for k := range uint64(20_000) {
		if x.setNumber(k, k); k >= 1000 && k%100 != 0 {
			x.deleteNumber(k - 1000)
		}
	}
	var count func(n *node[uint64]) int
	count = func(n *node[uint64]) (nodes int) {
		for i := 0; n.branch && i < len(n.keys); i++ {
			nodes += count(n.child(i))
		}
		return nodes + 1
	}
	if nodes := count(x.root.(*node[uint64])); nodes > x.size/sparse {
		t.Errorf("%d nodes for %d entries", nodes, x.size)
	}
}

func TestViewKeepsItsCallsByLinkage(t *testing.T) {
	st, trait := NewStore(), LinkageTrait("pbx", "x")
	entry(st, func(*Txn) { st.Writers().Calls.Put(&fsmpb.Call{Id: 1, Switch: "pbx", Linkage: "x"}) })
	view := DataOf(st.View())
	entry(st, func(*Txn) { st.Writers().Calls.Put(&fsmpb.Call{Id: 2, Switch: "pbx", Linkage: "x"}) })
	if got := view.CallsWithTrait(trait); !slices.Equal(got, []uint64{1}) {
		t.Errorf("the view has the calls %v with the linkage ID, want only 1", got)
	}
}

func TestDeviceLookupFollowsChanges(t *testing.T) {
	st := NewStore()
	devices, first, second := st.Writers().Devices, &fsmpb.Device{Switch: "pbx", Id: "100"}, &fsmpb.Device{Switch: "pbx", Id: "100", Dnd: true}
	var views []*Data
	versions := []*fsmpb.Device{nil, first, second, nil}
	for _, want := range versions {
		if want != nil {
			devices.Put(want)
		} else {
			devices.Delete(DeviceKey("pbx", "100"))
		}
		if got, ok := st.txn.DeviceByID("pbx", "100"); got != want || ok != (want != nil) || !st.txn.External("other", "100") {
			t.Errorf("found %v, %t; want %v, and only on its own switch", got, ok, want)
		}
		views = append(views, DataOf(st.View()))
	}
	for i, v := range views {
		if got, _ := v.DeviceByID("pbx", "100"); got != versions[i] {
			t.Errorf("view %d has %v, want %v", i, got, versions[i])
		}
	}
}
