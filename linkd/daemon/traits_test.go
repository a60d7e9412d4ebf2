package daemon

import (
	"maps"
	"testing"

	"github.com/holdline/holdline/linkd/clients/auth"
)

func TestListenersKnowEachProtocolsQueues(t *testing.T) {
	want := auth.Protocols{
		"csta":       {},
		"broadworks": {},
		"asterisk":   {GlobalQueues: true, Softswitch: true},
		"freeswitch": {Softswitch: true},
	}
	if got := protocolTraits(); !maps.Equal(got, want) {
		t.Errorf("traits are %+v, want %+v", got, want)
	}
}
