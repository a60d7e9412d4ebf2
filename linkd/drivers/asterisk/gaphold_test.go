package asterisk

import (
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

// The held caller leaves in a gap, and another phone is in the holder's bridge afterwards.
func TestHoldEndsInAGapOnlyIfTheHolderHasJoinedItsCalls(t *testing.T) {
	channel := func(event, id, endpoint, bridge string) *ami.Message {
		return message(event, map[string]string{
			"Uniqueid": "1." + id, "Linkedid": "1.1", "Channel": "PJSIP/" + endpoint + "-0" + id, "ChannelStateDesc": "Up",
			"BridgeUniqueid": bridge, "BridgeID": bridge, "BridgeType": "basic", "Variable": "CHANNEL(onhold)=0",
		})
	}
	for consulter, stillHolds := range map[string]bool{"1101": false, "1103": true} {
		known := followingScene(t, scope{}).play([]*ami.Message{
			channel("BridgeEnter", "1", "trunk", "a"), channel("BridgeEnter", "2", "1101", "a"), channel("Hold", "2", "1101", ""),
			channel("BridgeEnter", "3", consulter, "b"), channel("BridgeEnter", "4", "1102", "b"),
		}).p
		listed := loadModel(lists{channels: []*ami.Message{channel("Status", "2", "1101", "c"), channel("Status", "4", "1102", "c")}}, known.Directory, nobody)
		known.Silently(func() { listed.TakeCheckpoint(known.Graph, false) })
		if got := listed.Channels["1.2"].IsHeld(); got != stillHolds {
			t.Errorf("%s had called 1102: the hold lasts: %v", consulter, got)
		}
	}
}
