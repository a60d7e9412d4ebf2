package linktest

import (
	"testing"
	"testing/synctest"
)

func TestRigComparesEveryCallOfItsScript(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(t, nil, "a")
		defer r.Close()
		r.Begin("a")
		r.Script()
		if calls, parties := r.Compare(); calls != 6 || parties != 13 {
			t.Errorf("compared %d calls and %d parties, want 6 and 13", calls, parties)
		}
	})
}
