package amiface

import "testing"

// Asterisk 22 dialled these numbers.
func TestTransferPromptDiscardsThePlus(t *testing.T) {
	for _, x := range []struct {
		variables  map[string]string
		keys, want string
	}{
		{nil, "1002#", "1002"},
		{nil, "+4722550123", "4722550123"},
		{map[string]string{transferPrompt: ""}, "+4722550123#", "+4722550123"},
	} {
		if got := (&channel{variables: x.variables}).collect(x.keys); got != x.want {
			t.Errorf("%q with %v dials %q, want %q", x.keys, x.variables, got, x.want)
		}
	}
}
