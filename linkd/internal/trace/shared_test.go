package trace

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestSharedMessageIsStoredOnceAndReadForEachLink(t *testing.T) {
	r := New(Kept)
	acme, beta := r.Link(new(Protocol), "acme", "a"), r.Link(new(Protocol), "beta", "b")
	shared := Shared([]*Source{acme, nil, beta})
	shared.Said([]byte("one"))
	beta.Drive(true)
	shared.Heard(time.Now(), []byte("two"))
	var got []string
	var place Place
	for range 6 {
		place = r.After(place, time.Time{}, func(m Record) bool {
			got = append(got, fmt.Sprintf("%s %s %t", m.Octets, m.Source.Switch, m.Driven))
			return false
		})
	}
	if want := []string{"one acme false", "one beta false", "two acme false", "two beta true"}; !slices.Equal(got, want) {
		t.Errorf("read %q, want %q", got, want)
	}
	if n := len(r.open.octets); n != 2*(headerSize+3) {
		t.Errorf("%d bytes are stored", n)
	}
}
