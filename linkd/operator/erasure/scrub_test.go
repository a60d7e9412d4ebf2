package erasure

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

func TestScrubKeepsTheEventAndOtherNumbers(t *testing.T) {
	f := &finder{v: fsm.New().View(), sw: "pbx", spellings: map[string]bool{"+49301234567": true, "301234567": true}}
	relayed := func(erased bool, text string) *fsm.Record {
		return &fsm.Record{Switch: "pbx", Erased: erased, Kind: &fsmpb.Record_Relayed{Relayed: &fsmpb.RelayedEvent{
			Device: "1001", Type: fsmpb.EventType_CONNECTION_CLEARED, Verbatim: &fsmpb.Verbatim{Text: []byte(text), Ids: []uint64{7}},
		}}}
	}
	x := relayed(false, "<a>tel:+49301234567</a><b>301234567</b><c>3012345678</c>")
	stored := proto.CloneOf(x)
	if got, want := f.scrub(x), relayed(true, "<a>tel:erased</a><b>erased</b><c>3012345678</c>"); !proto.Equal(got, want) || !proto.Equal(x, stored) {
		t.Errorf("got %v from %v, want %v", got, x, want)
	}
}
