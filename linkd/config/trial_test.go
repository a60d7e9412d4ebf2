package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestTrialOfACSTASwitchNeedsItsBudget(t *testing.T) {
	const budget = "trial_associations = 2\ntrial_monitors = 2\n"
	for settings, want := range map[string]string{
		budget + "trial = true":                  "<nil>",
		"trial = true\ntrial_monitors = 2":       "needs trial_associations and trial_monitors",
		budget:                                   "is not on trial",
		budget + "trial = true\nisland = \"n1\"": "both trial and island",
	} {
		_, err := ParseShared("pbx.hcl", []byte("switch \"pbx\" {\n"+settings+"\nlink \"a\" { address = \"192.0.2.1:1040\" }\n}"))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", settings, err, want)
		}
	}
}
