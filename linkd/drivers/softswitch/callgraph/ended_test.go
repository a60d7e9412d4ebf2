package callgraph

import (
	"maps"
	"strconv"
	"testing"
	"time"
)

func TestOtherTenantsEndedChannelsShareNotes(t *testing.T) {
	const channels = 200
	g, written := New(Directory{}), make(map[string]string)
	checkpoint := func() {
		maps.Copy(written, g.takeNotes(written))
		maps.DeleteFunc(written, func(_, note string) bool { return note == "" })
	}
	for i := range channels {
		c := &Channel{ID: strconv.Itoa(1000 + i)}
		c.dialplan = ForeignSide
		g.Apply(time.UnixMilli(int64(100_000+10*i)), func() { g.rememberEnded(c) })
		if i%7 == 0 {
			checkpoint()
		}
	}
	checkpoint()
	restored, complete := Restore(written, Directory{})
	if !complete || len(restored.over) != channels || !maps.Equal(restored.over, g.over) || len(written) != 4 {
		t.Errorf("%d notes restore %d of %d channels, want 4 notes for all", len(written), len(restored.over), channels)
	}
	g.Apply(g.Now.Add(overFor+time.Second), checkpoint)
	if len(g.over)+len(written) > 0 {
		t.Errorf("%d channels and %d notes have not expired", len(g.over), len(written))
	}
}
