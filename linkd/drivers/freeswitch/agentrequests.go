package freeswitch

import (
	"hash/crc32"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
	"github.com/holdline/holdline/transport/lib/iolock"
)

var errRinging = softswitch.Refused("stateIncompatibility", "invalidDeviceState", "wrap-up cannot begin while a queue rings the agent")

// agentLocks order the changes of the agent at a device. One is held from reading its state to the last response.
type agentLocks [256]iolock.Mutex

func (l *agentLocks) of(device string) *iolock.Mutex {
	return &l[uint8(crc32.ChecksumIEEE([]byte(device)))]
}

// setAgentState changes the status of the agent at a device. It applies to all of the agent's queues.
func (r *request) setAgentState() error {
	lock := r.agentLocks.of(r.tenant.names.Resolve(r.Params.Device))
	lock.Lock()
	defer lock.Unlock()
	stuck, err := r.diagnoseAgent()
	if err != nil {
		return err
	}
	commands := stuck.freeTiers()
	err = r.withModel(func(p *pbxModel) error {
		a, err := r.findAgent(p)
		if err != nil {
			return err
		}
		if stuck.state != "" {
			a.state = stateIdle // which also has no call, and lasts until a request ends it
		}
		changes, err := p.agentCommands(&a, r.Params.Option)
		commands = append(commands, changes...)
		return err
	})
	if err != nil {
		return err
	}
	r.refusal = errAgentState.Because("mod_callcenter has rejected the change")
	return r.finish(commands...)
}

// agentCommands returns the commands that bring an agent to a requestedAgentState.
func (p *pbxModel) agentCommands(a *agent, option string) ([]esl.Command, error) {
	if option == "loggedOn" && a.status != loggedOut {
		return nil, errAgentState.Because("the agent is already logged on")
	}
	if option != "loggedOn" && a.status == loggedOut {
		return nil, errAgentState.Because("the agent is not logged on")
	}
	switch option {
	case "loggedOff":
		return p.withdraw(a, esl.Phrase(loggedOut)), nil
	case "notReady":
		return p.withdraw(a, esl.Phrase(onBreak)), nil
	case "workingAfterCall":
		return p.wrapUpCommands(a)
	case "loggedOn":
		return p.readyCommands(a), nil
	case "ready":
		device := p.Resolve(a.user)
		if refusal := softswitch.RefuseReady(p.Graph, device, p.MembersAt(device)); refusal != nil {
			return nil, refusal
		}
		return p.readyCommands(a), nil
	}
	return nil, errAgentState
}

// withdraw returns the commands for a status without calls. It replaces a pending wrap-up.
func (p *pbxModel) withdraw(a *agent, status esl.Word) []esl.Command {
	commands := []esl.Command{a.setStatus(status)}
	if a.mayHavePendingWrapUp() {
		commands = append(commands, a.setReadyTime(0, status)...)
	}
	return commands
}

func (p *pbxModel) readyCommands(a *agent) (commands []esl.Command) {
	wrapsUp := a.state == stateIdle || a.hasPendingWrapUp() && a.state == stateWaiting
	if wrapsUp {
		commands = append(commands, a.setState(esl.Phrase(stateWaiting)))
	}
	commands = append(commands, a.makeAvailable()...)
	if a.mayHavePendingWrapUp() || a.readyAt.After(p.Now) {
		commands = append(commands, a.setReadyTime(0, a.availableStatus())...)
	}
	return commands
}

// mayHavePendingWrapUp allows for a request during a call that the lists have yet to show.
func (a *agent) mayHavePendingWrapUp() bool {
	return a.hasPendingWrapUp() || a.state == stateInCall
}

func (p *pbxModel) wrapUpCommands(a *agent) ([]esl.Command, error) {
	switch {
	case a.state == stateInCall, p.Agents[p.Resolve(a.user)].Serves():
		return append(a.makeAvailable(), a.setReadyTime(pendingWrapUp, a.availableStatus())...), nil
	case a.isOccupied(): // the end of the offer overwrites the state and ready_time
		return nil, errRinging
	}
	return append([]esl.Command{a.setState(esl.Phrase(stateIdle))}, a.makeAvailable()...), nil
}

// pendingWrapUp is the ready_time of an agent that has requested wrap-up during a queue's call. The end of
// that call overwrites the state Idle, but keeps this time, so no call is offered even if there is no leader.
// It is the largest value of the database's column.
const pendingWrapUp = math.MaxInt32

func (a *agent) hasPendingWrapUp() bool { return a.readyAt.Unix() == pendingWrapUp }

// wrapUpIsDue reports whether the call has ended for which an agent's wrap-up waits.
func (a *agent) wrapUpIsDue() bool {
	return a.hasPendingWrapUp() && (a.state == stateWaiting || a.state == stateIdle)
}

// startPendingWrapUps has the active link replace pendingWrapUp by the state Idle, which other programs
// show and can end. It runs without the event lock. After a failure, the next call tries again.
func (c *Conn) startPendingWrapUps() {
	due := make(map[string]string) // devices, by the agents' names
	c.WithEventLock(func() {
		for name, a := range c.Model.agents {
			if c.Sink != nil && a.wrapUpIsDue() {
				due[name] = c.Model.Resolve(a.user)
			}
		}
	})
	for name, device := range due {
		c.startWrapUp(name, device)
	}
}

func (c *Conn) startWrapUp(name, device string) {
	lock := c.agentLocks.of(device)
	lock.Lock()
	defer lock.Unlock()
	lists, _ := c.server.client.CallCenter(c.Context()) // the model may lack a request that has ended the wrap-up
	i := slices.IndexFunc(lists.Agents, func(row esl.Row) bool { return row["name"] == name && agentOf(row).wrapUpIsDue() })
	if i < 0 {
		c.WithEventLock(c.LookAtMembers)
		return
	}
	a := agentOf(lists.Agents[i])
	idle := a.setState(esl.Phrase(stateIdle))
	commands := []esl.Command{idle, a.writeReadyTime(0), idle} // the last event has every node read the lists
	for _, command := range commands {
		traceCommand(c.o.Trace, command)
	}
	_, _ = c.server.client.Do(c.Context(), commands...)
}

func (a *agent) setStatus(status esl.Word) esl.Command {
	return esl.API("callcenter_config agent set status %s '%s'", esl.Name(a.name), status)
}

func (a *agent) setState(state esl.Word) esl.Command {
	return esl.API("callcenter_config agent set state %s %s", esl.Name(a.name), state)
}

func (a *agent) writeReadyTime(unix int) esl.Command {
	return esl.API("callcenter_config agent set ready_time %s %s", esl.Name(a.name), esl.Number(strconv.Itoa(unix)))
}

// setReadyTime also repeats the agent's status. ready_time has no event, and that one has every node read it.
func (a *agent) setReadyTime(unix int, status esl.Word) []esl.Command {
	return []esl.Command{a.writeReadyTime(unix), a.setStatus(status)}
}

// makeAvailable returns no command for an agent that is available, on demand or not.
func (a *agent) makeAvailable() []esl.Command {
	if strings.HasPrefix(a.status, available) {
		return nil
	}
	return []esl.Command{a.setStatus(esl.Phrase(available))}
}

// availableStatus is the agent's status after makeAvailable.
func (a *agent) availableStatus() esl.Word {
	if a.status == onDemand {
		return esl.Phrase(onDemand)
	}
	return esl.Phrase(available)
}

// findAgent returns the agent at the request's device and in its group, one that is logged on first.
func (r *request) findAgent(p *pbxModel) (agent, error) {
	q, device := r.Params, p.Resolve(r.Params.Device)
	agents := p.agentsAt(device)
	if q.AgentId != "" && p.Resolve(q.AgentId) != device {
		agents = slices.DeleteFunc(agents, func(a *agent) bool { return a.name != q.AgentId })
	}
	if len(agents) == 0 {
		return agent{}, softswitch.Refused("operation", "invalidAgentIdentifier", "mod_callcenter has no such agent with the DN as its contact")
	}
	isGroup := func(queue string) bool { return p.Resolve(queue) == p.Resolve(q.Group) }
	if agents = slices.DeleteFunc(agents, func(a *agent) bool { return q.Group != "" && !slices.ContainsFunc(a.queues, isGroup) }); len(agents) == 0 {
		return agent{}, softswitch.Refused("operation", "invalidAgentGroup", "the agent has no tier in that queue")
	}
	return *agents[max(0, slices.IndexFunc(agents, func(a *agent) bool { return a.status != loggedOut }))], nil
}
