package freeswitch

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/esl"
)

// otherServer is the checkpoint of the server east.
type otherServer struct{ *cluster }

func (o otherServer) OtherServers() map[string]driver.Store {
	return map[string]driver.Store{"east": o.cluster}
}

func (otherServer) IsSeparateServer() bool       { return true }
func (o otherServer) ReachableServers() []string { return slices.Clone(o.reachable) }

func TestCallsThatAnotherServerRecoversDoNotBeginAgain(t *testing.T) {
	events := parseEvents(load(t, "crash-and-recover"))
	crash := slices.IndexFunc(events, func(e esl.Event) bool { return e[variable+"recovered"] == "true" })
	checkpoint := newCluster()
	east, west := modelOf(checkpoint, "acme.test"), modelOf(newCluster(), "acme.test")
	for _, e := range events[:crash] {
		east.Take(e)
	}
	checkpoint.notes, west.state = east.Notes(), otherServer{checkpoint}
	moved := make(map[string]bool)
	west.Emit = func(f *fsmpb.Fact) {
		if r := f.GetRecovered(); r.GetFromServer() == "east" {
			moved[r.Call] = true
		}
		if e := f.GetCall(); e != nil && (!moved[e.Subject.Call] || e.Type == fsmpb.EventType_ESTABLISHED) {
			t.Errorf("the recovery has caused %v", e)
		}
	}
	for _, e := range events[crash:] {
		west.Take(e)
	}
	if len(moved) != 2 || len(west.Channels) != 0 {
		t.Errorf("%v have moved, and %v are left", moved, west.Notes())
	}
}
