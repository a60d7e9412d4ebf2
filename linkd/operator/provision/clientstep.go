package provision

import (
	"fmt"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// clientStep changes all clients at once, because a missing one would be a stranger. Each changed
// client first gives up what identifies it, so that clients can exchange addresses or tokens.
func clientStep(v *fsm.State, have, want []*fsm.Client) (commands step) {
	changed, gone := differences(have, want, (*fsm.Client).GetName)
	for _, c := range gone {
		commands = append(commands, deleteClient(c.Name))
	}
	for i, c := range changed {
		old, exists := v.Client(c.Name)
		switch {
		case !exists:
		case auth.Shrinks(old, c):
			// This ends its sessions. What it has set up at a switch was authorised only once.
			commands = append(commands, deleteClient(c.Name))
		default: // the name keeps its sessions
			placeholder := fmt.Sprintf("(changing client %d)", i)
			commands = append(commands, putClient(&fsm.Client{Name: c.Name, Applications: []string{placeholder}}))
		}
	}
	for _, c := range changed {
		commands = append(commands, putClient(c))
	}
	return commands
}

func putClient(c *fsm.Client) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}}
}

func deleteClient(name string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: name}}}
}
