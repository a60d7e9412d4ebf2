package provision

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestPhoneContextsWaitForLevel16(t *testing.T) {
	for level, applies := range map[uint32]bool{15: false, 16: true} {
		m := fsm.New()
		store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: level}}})
		file := parsed(t, switchFile("asterisk", "", ""))
		own := file.Switches[0].Asterisk()
		own.PhoneContexts = true
		warnings := DeferPhoneContexts(m.View(), file)
		if own.PhoneContexts != applies || (len(warnings) == 0) != applies {
			t.Errorf("level %d: phone_contexts = %v, warnings %q", level, own.PhoneContexts, warnings)
		}
	}
}
