package esllink

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/esl"
)

// setAgentState changes the status of the agent at a device. It applies to all of the agent's queues.
func (r *request) setAgentState() error {
	var a agent
	if err := r.inPicture(func(p *picture) (err error) {
		a, err = r.findAgent(p)
		return err
	}); err != nil {
		return err
	}
	name, option := esl.Name(a.name), r.Request.Option
	status := func(value esl.Word) esl.Command {
		return esl.API("callcenter_config agent set status %s '%s'", name, value)
	}
	var commands []esl.Command
	switch {
	case (option == "loggedOn") != (a.status == loggedOut):
		return errAgentState
	case option == "loggedOff":
		commands = append(commands, status(esl.Phrase(loggedOut)))
	case option == "notReady":
		commands = append(commands, status(esl.Phrase(onBreak)))
	case option == "workingAfterCall":
		commands = append(commands, esl.API("callcenter_config agent set state %s "+idle, name))
	case option != "ready" && option != "loggedOn":
		return errAgentState
	case a.state == idle:
		commands = append(commands, esl.API("callcenter_config agent set state %s Waiting", name))
	}
	if option != "loggedOff" && option != "notReady" && !strings.HasPrefix(a.status, "Available") { // on demand or not
		commands = append(commands, status(esl.Phrase("Available")))
	}
	r.refusal = errAgentState
	return r.finish(commands...)
}

// findAgent returns the agent at the request's device and in its group, one that is logged on first.
func (r *request) findAgent(p *picture) (agent, error) {
	q, device := r.Request, p.Resolve(r.Request.Device)
	agents := p.agentsAt(device)
	if q.AgentId != "" && p.Resolve(q.AgentId) != device {
		agents = slices.DeleteFunc(agents, func(a *agent) bool { return a.name != q.AgentId })
	}
	if len(agents) == 0 {
		return agent{}, graphlink.Refused("operation", "invalidAgentIdentifier")
	}
	isGroup := func(queue string) bool { return p.Resolve(queue) == p.Resolve(q.Group) }
	if agents = slices.DeleteFunc(agents, func(a *agent) bool { return q.Group != "" && !slices.ContainsFunc(a.queues, isGroup) }); len(agents) == 0 {
		return agent{}, graphlink.Refused("operation", "invalidAgentGroup")
	}
	return *agents[max(0, slices.IndexFunc(agents, func(a *agent) bool { return a.status != loggedOut }))], nil
}
