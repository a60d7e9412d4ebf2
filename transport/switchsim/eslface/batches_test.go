package eslface

import "testing"

func TestInlineIsFoundInTheTransferOrInItsVariable(t *testing.T) {
	const inline = "m:|:sleep:100"
	for name, stores := range map[string][]string{
		"transfer": {"transfer_after_bridge ${url_decode(m:%7C:sleep:100)}"},
		"variable": {
			"holdline_next ${url_decode(%24{url_decode(m:%257C:sleep:100)})}",
			"transfer_after_bridge ${url_decode(101:%24{holdline_next})}",
		},
	} {
		var x channel
		for _, arguments := range stores {
			x.storeInline(arguments)
		}
		if x.afterBridge != inline {
			t.Errorf("in the %s: got %q, want %q", name, x.afterBridge, inline)
		}
	}
}
