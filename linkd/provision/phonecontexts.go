package provision

import (
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
)

// levelPhoneContexts is the feature level from which every node obeys phone_contexts.
const levelPhoneContexts = 16

// DeferPhoneContexts removes phone_contexts from a file while a node may still ignore it, and returns a
// warning for each such switch. linkd edit sets it for a new switch, so it is no error.
func DeferPhoneContexts(v *fsm.State, file *config.Shared) (warnings []string) {
	for i := range file.Switches {
		own := file.Switches[i].Asterisk()
		if own == nil || !own.PhoneContexts || v.Level() >= levelPhoneContexts {
			continue
		}
		own.PhoneContexts = false
		warnings = append(warnings, fmt.Sprintf("phone_contexts of switch %q has no effect below feature level %d: complete the upgrade, and apply the file again", file.Switches[i].Name, levelPhoneContexts))
	}
	return warnings
}
