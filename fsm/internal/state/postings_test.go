package state

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// termsInOneSlot returns terms that share a chain.
func termsInOneSlot(n int) (terms []Term) {
	const slots = 1 << (4 * pageBits)
	for i := 0; len(terms) < n; i++ {
		if t := deviceTerm("pbx", strconv.Itoa(i)); t.hash()%slots == 0 {
			terms = append(terms, t)
		}
	}
	return terms
}

func TestPostingsAndTheirCopiesEqualMaps(t *testing.T) {
	terms := append(termsInOneSlot(4), Term{"a", "bc", 0}, Term{"ab", "c", 0}, Term{"a", "bc", 1}, Term{})
	type version struct {
		postings
		want map[Term][]uint64
	}
	r, now := rand.New(rand.NewPCG(1, 2)), version{want: map[Term][]uint64{}}
	var copies []version
	for step := range 4000 {
		term, id := terms[r.IntN(len(terms))], r.Uint64N(3)
		ids := slices.DeleteFunc(slices.Clone(now.want[term]), func(x uint64) bool { return x == id })
		if r.IntN(2) == 0 {
			now.add(term, id)
			ids = append(ids, id)
			slices.Sort(ids)
		} else {
			now.remove(term, id)
		}
		if now.want[term] = ids; len(ids) == 0 {
			delete(now.want, term)
		}
		if step%7 == 0 {
			copies = append(copies, version{want: maps.Clone(now.want)})
			copies[len(copies)-1].adopt(&now.postings)
		}
	}
	for i, v := range append(copies, now) {
		for _, term := range terms {
			if got := v.of(term); !slices.Equal(got, v.want[term]) {
				t.Fatalf("copy %d has %v under %v, want %v", i, got, term, v.want[term])
			}
		}
		if all := v.all(); !maps.EqualFunc(all, v.want, slices.Equal) {
			t.Fatalf("copy %d lists %v, want %v", i, all, v.want)
		}
	}
}

// A copy of a posting would keep the original alive, whose array it shares.
func TestNewTermSharesTheRestOfItsChain(t *testing.T) {
	terms := termsInOneSlot(2)
	var x postings
	x.add(terms[0], 1)
	first := x.chain(terms[0].hash())
	x.add(terms[1], 2)
	if x.chain(terms[0].hash()).next != first {
		t.Error("adding a term has copied another term's posting")
	}
}
