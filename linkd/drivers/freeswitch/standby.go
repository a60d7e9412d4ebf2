package freeswitch

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// An agent of the type uuid-standby takes one caller after another on one channel. As soon as that channel
// leaves its bridge, mod_callcenter bridges it to the next caller, even out of a consultation.

// isStandby reports whether an event or dump is of such a channel.
func isStandby(e esl.Event) bool { return e[variable+"cc_agent_type"] == "uuid-standby" }

// reserveStandby returns the steps that make the queues skip a dump's agent until its channel hangs up; nil
// for any other phone. They begin a batch that gives the channel an inline, so it ends with its call.
func (r *request) reserveStandby(dump esl.Event) (batch, error) {
	if !isStandby(dump) {
		return nil, nil
	}
	err := r.checkQueuesSkip(dump[variable+"cc_agent"])
	if err != nil {
		return nil, err
	}
	// callcenter_track sets this variable. It must run only once, because the hang-up undoes only one run.
	const tracked = "cc_tracked_agent"
	phone := legOf(dump[channelID])
	track := batch{
		phone.set(esl.Phrase(tracked + "=pending")),
		// The channel runs this directly after the batch, while it is still in its bridge.
		esl.Phrase("${uuid_broadcast(%s %s aleg)}", phone.id, esl.Literal(esl.Phrase("callcenter_track::${cc_agent}"))),
	}
	if dump[variable+dialplanHangupHook] == "" {
		track = track.then(phone.setHook(dialplanHangupHook, logOut(phone)))
	}
	return track.onlyIf(esl.Phrase("${uuid_getvar(%s "+tracked+")} == _undef_", phone.id)), nil
}

// dialplanHangupHook is the command that follows a channel's hang-up. A dialplan's own is never replaced.
const dialplanHangupHook = "api_hangup_hook"

// logOut logs out the agent of a channel that has ended, unless it has dialled in again. A queue would do that
// only when it has the next caller.
func logOut(phone leg) batch {
	isCurrent := esl.Phrase("${regex(${callcenter_config(agent get uuid ${cc_agent})}|^%s)} == true", phone.id)
	status := esl.Literal(esl.Phrase("'" + loggedOut + "'"))
	return batch{esl.Phrase("${callcenter_config(agent ${cond(%s ? set : none)} status ${cc_agent} %s)}", isCurrent, status)}
}

// checkQueuesSkip refuses the request if one of an agent's queues ignores callcenter_track.
func (r *request) checkQueuesSkip(agent string) error {
	tiers, err := r.query(esl.API("callcenter_config tier list"))
	if err != nil {
		return err
	}
	queues, err := r.query(esl.API("callcenter_config queue list"))
	if err != nil {
		return err
	}
	for _, queue := range esl.Table(queues) {
		serves := func(tier esl.Row) bool { return tier["agent"] == agent && tier["queue"] == queue["name"] }
		if queue["skip_agents_with_external_calls"] == "false" && slices.ContainsFunc(esl.Table(tiers), serves) {
			return softswitch.ErrNotSupported.Because("the queue would interrupt its uuid-standby agent: set skip-agents-with-external-calls to true")
		}
	}
	return nil
}
