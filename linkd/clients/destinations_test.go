package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestDestinationsCoverOnlyPlainNumbers(t *testing.T) {
	c := Client{Name: "crm", Setup: &fsm.Client{Destinations: []string{"1000-1999", "+4930*", "*97"}}}
	for destination, allowed := range map[string]bool{
		"1500": true, "+4930123": true, "*97": true, "": true,
		"2000": false, "15000": false, "+49900123": false, "+4930@elsewhere": false, "+4930,0900": false, "tel:+4930123": false,
		"1000-1999": false, "+4930*": false,
	} {
		if refusal := c.MayCall(fsm.New().View(), "pbx", destination); (refusal == nil) != allowed {
			t.Errorf("%q: %v", destination, refusal)
		}
	}
}

func TestDestinationsApplyToADeviceThatIsNoDN(t *testing.T) {
	c := Client{Name: "crm", Setup: &fsm.Client{Dns: []string{"0*", "1500", "2000-2999"}, Destinations: []string{"1000-1999"}}}
	for _, service := range []fsmpb.Service{fsmpb.Service_MAKE_CALL, fsmpb.Service_SET_AGENT_STATE} {
		for device, allowed := range map[string]bool{"1001": true, "2001": true, "00900123": false, "2000-2999": false} {
			if refusal := c.MayDial(fsm.New().View(), "pbx", &fsmpb.Request{Service: service, Device: device}); (refusal == nil) != allowed {
				t.Errorf("%v at %s: %v", service, device, refusal)
			}
		}
	}
}
