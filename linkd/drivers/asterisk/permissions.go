package asterisk

import (
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// checkPermissions notes the write permissions that the user lacks. ListCommands leaves out the
// actions that it may not use.
func (c *Conn) checkPermissions() {
	_ = c.send(ami.NewAction("ListCommands"), func(a ami.Answer, err error) { // a failure ends the connection
		if err == nil {
			c.denied.Store(new(missingPermissions(a.Response, c.own)))
		}
	})
}

// missingPermissions describes what the response to ListCommands lacks; empty: nothing.
func missingPermissions(commands *ami.Message, own *Settings) string {
	has := func(action string) bool { return commands.Get(action) != "" }
	var missing []string
	for _, need := range []struct {
		lacks bool
		text  string
	}{
		{!has("Redirect"), "call (call control and routing)"},
		{!has("Originate"), "originate (MakeCall, recording and listening)"},
		{has("QueueStatus") && !has("QueuePause"), "agent (SetAgentState)"},
		{own.Notify && !has("ModuleCheck"), "system (notify)"},
	} {
		if need.lacks {
			missing = append(missing, need.text)
		}
	}
	if len(missing) == 0 || !has("Ping") {
		return ""
	}
	return "Asterisk's user lacks write = " + strings.Join(missing, ", ") + ": add it in manager.conf, and restart the link on each node"
}
