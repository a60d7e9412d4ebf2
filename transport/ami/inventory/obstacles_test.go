package inventory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestEachMissingSettingIsNamedAlone(t *testing.T) {
	for missing, want := range map[string]string{
		"nothing": "", "Redirect": "", "Originate": "originate", "QueuePause": "agent", "PJSIPNotify": "notify",
		"FEATUREMAP(atxfer)": "[featuremap]", "FEATURE(atxferswap)": "atxferswap", "FEATURE(atxferthreeway)": "atxferthreeway",
		"PJSIP_ENDPOINT(1001,CHANNEL(dtmf_features))": "dtmf_features", "DIALPLAN_EXISTS(holdline-listen)": "holdline.conf",
	} {
		request := func(a ami.Action) (*ami.Message, error) {
			response := new(ami.Message)
			variable := (&ami.Message{Headers: a.Headers}).Get("Variable")
			for _, name := range []string{"Redirect", "Originate", "QueuePause", "PJSIPNotify", "Value"} {
				if name != missing && variable != missing {
					response.Headers = append(response.Headers, ami.Header{Key: name, Value: "T"})
				}
			}
			if variable == missing && strings.HasPrefix(missing, "DIALPLAN") {
				response.Headers = []ami.Header{{Key: "Value", Value: "0"}}
			}
			return response, nil
		}
		found, err := findObstacles(request, []string{"1001"})
		if err != nil || len(found) != min(len(want), 1) || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("without %s: %v, %v; want %q", missing, found, err, want)
		}
	}
}
