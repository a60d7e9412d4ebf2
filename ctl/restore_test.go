package ctl

import "testing"

func TestRestoreRecognisesWarningsOfDeletion(t *testing.T) {
	for warning, want := range map[string]bool{
		`removing or renaming switch "pbx" deletes its call records`:  true,
		`call_records deletes all but the newest 1000 call records`:   true,
		`call_retention deletes the call records of switch "pbx"`:     true,
		`call_retention will delete the call records of switch "pbx"`: false,
	} {
		if got := deletion.MatchString("backup: warning: " + warning); got != want {
			t.Errorf("%s: refused %t, want %t", warning, got, want)
		}
	}
}
