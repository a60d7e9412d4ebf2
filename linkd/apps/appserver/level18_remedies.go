package appserver

// levelRefusalReasons is the feature level from which an outcome has the driver's reason.
const levelRefusalReasons = 19

// level18Remedy returns the advice of 0.18 for a CSTA error, if the cluster's level stores no reasons.
func level18Remedy(level uint32, value string) string {
	if level >= levelRefusalReasons {
		return ""
	}
	return level18Remedies[value]
}

// level18Remedies follow the CSTA errors whose names do not tell an application's developer what to change.
var level18Remedies = map[string]string{
	"serviceNotSupported": ": the switch does not offer this service (docs/reference/compatibility.md); on Asterisk, answer, hold and retrieve need notify = true; on FreeSWITCH, Holdline offers no route points, recording or listening in, and the leader's log has any other reason",
	"invalidAgentState":   ": check that the queue exists, and whether the agent is logged on to it (GET /v1/agents)",
	"invalidAgentGroup":   `: name a queue of the switch; on an Asterisk with tenants, provision it with kind = "acd"; on FreeSWITCH, the agent needs a tier in it`,

	"invalidAgentIdentifier": ": check the agent's ID; on FreeSWITCH, an agent of mod_callcenter must have the DN as its contact",
	"invalidObjectState":     ": the call's or agent's state forbids it; on Asterisk and FreeSWITCH, an agent cannot be ready until the queue's wrap-up time has passed",
	"invalidDeviceState":     ": the phone's state forbids it; an agent cannot be ready with do not disturb or an unreachable phone, or on FreeSWITCH start wrap-up while the queue rings it",
	"invalidCallingDeviceID": ": check that the DN has a phone, and that it is registered",
}
