package evidence

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// events makes a Delivered, Established or ConnectionCleared for each word. The rest of the word is its device.
func events(words string) (all []*fsmpb.Fact) {
	kinds := map[byte]fsmpb.EventType{'d': fsmpb.EventType_DELIVERED, 'e': fsmpb.EventType_ESTABLISHED, 'c': fsmpb.EventType_CONNECTION_CLEARED}
	for word := range strings.FieldsSeq(words) {
		e := &fsmpb.CallEvent{Via: "1000", Type: kinds[word[0]], Subject: &fsmpb.SwitchConn{Device: word[1:]}}
		all = append(all, &fsmpb.Fact{Event: word[:2], Body: &fsmpb.Fact_Call{Call: e}})
	}
	return all
}

func TestAlign(t *testing.T) {
	for standby, want := range map[string][]int{
		"d1 e1 c1":    {0, 1, 2},
		"d1 c1":       {0, -1, 1},
		"c0 d1 e1 c1": {1, 2, 3},
		"d1 e9 c1":    {0, 1, 2},
		"d9 c9":       {0, -1, 1},
		"":            {-1, -1, -1},
	} {
		if got := Align(events("d1 e1 c1"), events(standby)); !slices.Equal(got, want) {
			t.Errorf("with %q: %v, want %v", standby, got, want)
		}
	}
}

func TestExampleNamesTheFieldAndMasksCallers(t *testing.T) {
	var r Record
	r.Compare(events("c+14155550123")[0], events("cT17#2")[0])
	const want = `CONNECTION_CLEARED at DN 1000: the device is "+…23" on the active link, and "T17#2" on the standby`
	if got := r.Tally(); got.Differed != 1 || got.Example != want {
		t.Errorf("%+v", got)
	}
}

func TestByIDCountsFromTheFirstPairOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := ByID{Record: new(Record)}
		for _, f := range events("d1 e1x") {
			c.Received(f)
		}
		for _, f := range events("c0 d1 e1 c1 d2") {
			c.Committed(f)
		}
		time.Sleep(generation)
		c.Received(events("d2")[0])
		time.Sleep(generation)
		c.Expire()
		if got := c.Record.Tally(); got.Matched != 2 || got.Differed != 1 || got.Missing != 1 {
			t.Errorf("%+v", got)
		}
	})
}
