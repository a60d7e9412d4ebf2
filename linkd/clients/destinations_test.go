package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm"
)

func TestDestinationsCoverOnlyPlainNumbers(t *testing.T) {
	c := Client{Name: "crm", Setup: &fsm.Client{Destinations: []string{"1000-1999", "+4930*", "*97"}}}
	for destination, allowed := range map[string]bool{
		"1500": true, "+4930123": true, "*97": true, "": true,
		"2000": false, "15000": false, "+49900123": false, "+4930@elsewhere": false, "+4930,0900": false, "tel:+4930123": false,
	} {
		if refusal := c.MayCall(fsm.New().View(), "pbx", destination); (refusal == nil) != allowed {
			t.Errorf("%q: %v", destination, refusal)
		}
	}
}
