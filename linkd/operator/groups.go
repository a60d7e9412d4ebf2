package operator

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
)

// groups reports the clients whose dns does not keep them out of any queue.
func (j *judgement) groups(v *fsm.State) {
	condition, remedy := clients.OpenGroups(slices.Collect(v.Clients()), v.Queues())
	if condition != "" && v.Level() >= fsm.LevelClientGroups {
		j.say("", GroupsOpen.Finding(OK, "", remedy+", and run linkctl apply", "%s", condition))
	}
}
