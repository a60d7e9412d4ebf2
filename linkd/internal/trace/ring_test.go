package trace

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var lines = &Protocol{
	Cut: func(o []byte) ([]byte, uint32, []byte) {
		message, rest, _ := bytes.Cut(o, []byte("\n"))
		return message, 0, rest
	},
	Read: func(o []byte) Message { return Message{Name: string(o)} },
}

// kept lists what a ring has after a place.
func kept(r *Ring, p Place) (all []string, at Place) {
	at = r.After(p, time.Time{}, func(m Record) bool {
		m.Source.Protocol.Messages(m.Octets, func(message []byte, _ uint32) {
			all = append(all, fmt.Sprintf("%s%s said=%t driven=%t %s", m.Source.Link, m.Source.Client(), m.Said, m.Driven, message))
		})
		return true
	})
	return all, at
}

func TestRingKeepsWhatWasSaid(t *testing.T) {
	r := New(1 << 20)
	link, client := r.Link(lines, "pbx", "a"), r.Client(lines, "pbx", "192.0.2.1:7")
	client.Name("ts")
	link.Heard(time.Now(), []byte("it "), []byte("rings"))
	link.Drive(true)
	link.Heard(time.Now(), []byte("again"))
	client.Said([]byte("one\ntwo"))
	client.Name("tserver")
	client.Heard(time.Now(), []byte("answer"))
	want := []string{
		"a said=false driven=false it rings", "a said=false driven=true again", "tserver said=true driven=false one",
		"tserver said=true driven=false two", "tserver said=false driven=false answer",
	}
	got, at := kept(r, Place{})
	if !slices.Equal(got, want) {
		t.Errorf("kept %q, want %q", got, want)
	}
	if more, _ := kept(r, at); len(more) > 0 {
		t.Errorf("told again: %q", more)
	}
	link.Said([]byte("new"))
	if more, _ := kept(r, at); !slices.Equal(more, []string{"a said=true driven=true new"}) {
		t.Errorf("after that: %q", more)
	}
	if !client.Is("tserver") || !client.Is("192.0.2.1") || !client.Is("192.0.2.1:7") || client.Is("ts") || link.Is("") {
		t.Error("a client is known by its name and its address")
	}
}

// The oldest go first; who reads on misses none and hears none twice.
func TestRingForgetsTheOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const all, pause = 20_000, time.Millisecond
		r := New(64 << 10)
		s := r.Link(lines, "pbx", "a")
		padding := bytes.Repeat([]byte("<callID>0x1F</callID>"), 50)
		heard, at := 0, Place{}
		for i := range all {
			time.Sleep(pause)
			s.Heard(time.Now(), fmt.Appendf(nil, "%08d", i+1), padding)
			if i%100 != 99 {
				continue
			}
			at = r.After(at, time.Time{}, func(m Record) bool {
				heard++
				if want := fmt.Sprintf("%08d", heard); !bytes.HasPrefix(m.Octets, []byte(want)) || !bytes.HasSuffix(m.Octets, padding) {
					t.Fatalf("heard %.20q, want %s", m.Octets, want)
				}
				return true
			})
		}
		if heard != all {
			t.Errorf("heard %d of %d", heard, all)
		}
		kept, recent := 0, 0
		r.After(Place{}, time.Time{}, func(Record) bool { kept++; return true })
		r.After(Place{}, time.Now().Add(-100*pause), func(Record) bool { recent++; return true })
		if kept < 1000 || kept == all || r.size > r.most {
			t.Errorf("%d of %d are kept, in %d octets", kept, all, r.size)
		}
		if since := time.Since(r.Since()); since != time.Duration(kept-1)*pause {
			t.Errorf("it reaches back %v, with %d messages", since, kept)
		}
		if recent != 101 {
			t.Errorf("%d in the last 100 ms, want 101", recent)
		}
	})
}

// What a reader has in hand doesn't change while others write.
func TestRingWhileOthersWrite(t *testing.T) {
	r := New(256 << 10)
	var writers sync.WaitGroup
	stop := make(chan struct{})
	for i := range 4 {
		writers.Go(func() {
			s, octets := r.Link(lines, "pbx", fmt.Sprint(i)), bytes.Repeat([]byte{byte('0' + i)}, 700)
			for {
				select {
				case <-stop:
					return
				default:
					s.Heard(time.Now(), octets)
				}
			}
		})
	}
	for range 200 {
		r.After(Place{}, time.Time{}, func(m Record) bool {
			if bytes.Count(m.Octets, []byte(m.Source.Link)) != 700 {
				t.Errorf("%s said %.20q", m.Source.Link, m.Octets)
			}
			return true
		})
	}
	close(stop)
	writers.Wait()
}

func TestRingPassesOverWhatIsTooLong(t *testing.T) {
	r := New(1 << 20)
	s := r.Link(lines, "pbx", "a")
	s.Heard(time.Now(), []byte("before"))
	s.Heard(time.Now(), make([]byte, 1<<20))
	s.Heard(time.Now(), bytes.Repeat([]byte("x"), 200_000)) // longer than a segment
	if all, _ := kept(r, Place{}); len(all) != 2 {
		t.Errorf("%d are kept, want 2", len(all))
	}
}

// Nobody keeps anything: the drivers' tests, say.
func TestNoRing(t *testing.T) {
	var r *Ring
	s := r.Link(lines, "pbx", "a")
	s.Heard(time.Now(), nil)
	s.Said(nil)
	s.Drive(true)
	s.Name("x")
	s.Monitors(nil)
	if all, _ := kept(r, Place{}); len(all) > 0 || !r.Since().IsZero() {
		t.Errorf("kept %q", all)
	}
}

func BenchmarkHeard(b *testing.B) {
	event := bytes.Repeat([]byte("<deviceIdentifier>1001</deviceIdentifier>"), 22)
	head := make([]byte, 8)
	s := New(Kept).Link(lines, "pbx", "a")
	b.SetBytes(int64(len(event)))
	for b.Loop() {
		s.Heard(time.Now(), head, event)
	}
}

func TestRingLimitCoversAllocatedBytes(t *testing.T) {
	r := New(1 << 20)
	s := r.Link(lines, "pbx", "a")
	for i := range 200_000 {
		s.Heard(time.Unix(0, 0), fmt.Appendf(nil, "<callID>%040d</callID>", i*7919))
	}
	allocated := 0
	for _, p := range r.packed {
		allocated += cap(p.octets)
	}
	if allocated > r.most || allocated < r.most*9/10 {
		t.Errorf("a full ring of %d bytes has allocated %d", r.most, allocated)
	}
}

func TestNewestSkipsOnlyOlderRecords(t *testing.T) {
	r := New(1 << 20)
	a, b := r.Link(lines, "pbx", "a"), r.Link(lines, "pbx", "b")
	both, message := Shared([]*Source{b, a}), make([]byte, segmentSize/10)
	for range 100 {
		for _, s := range []*Source{a, b, b, both} {
			s.Heard(time.Now(), message)
		}
	}
	isA := func(s *Source) bool { return s == a }
	for _, n := range []int{1, 50, 200, 1000} {
		got := 0
		r.After(r.Newest(n, isA), time.Time{}, func(m Record) bool {
			if isA(m.Source) {
				got++
			}
			return true
		})
		if want := min(n, 200); got < want || got > want+10 {
			t.Errorf("%d records follow the place of the newest %d", got, n)
		}
	}
}
