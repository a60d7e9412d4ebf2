package operator

import (
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
)

// resetClients warns of the clients whose new limits end their sessions.
func resetClients(v *fsm.State, to *config.Shared) (warnings []string) {
	hasSession := make(map[string]bool)
	for s := range v.Sessions() {
		hasSession[s.Name] = true
	}
	for _, c := range to.Clients {
		old, exists := v.Client(c.Name)
		if exists && hasSession[c.Name] && auth.Shrinks(old, c.Setup()) {
			warnings = append(warnings, fmt.Sprintf("restricting client %q ends its sessions: it loses events until it has restarted its monitors", c.Name))
		}
	}
	return warnings
}
