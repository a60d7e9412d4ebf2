package asterisk

import "strings"

// words are the lines of an expectation.
func words(text string) (lines []string) {
	for l := range strings.Lines(text) {
		if l = strings.TrimSpace(l); l != "" {
			lines = append(lines, l)
		}
	}
	return lines
}

// expected is what the recorded streams are in ECMA-269's words. Calls are a, b and c in the order in
// which they are told of; behind a transfer or conference stands who is in it from then on.
var expected = map[string]string{
	"call-hold": `
		originated a/1003
		delivered a/1002
		established a/1002
		held a/1002
		retrieved a/1002
		held a/1003
		retrieved a/1003
		connection_cleared a/1003
		connection_cleared a/1002`,
	// Busy, given up while it rings, and not registered. Of numbers that nobody knows nothing is told.
	"call-no-answer-busy-cancel": `
		originated a/1003
		delivered a/1002
		failed a/1002
		connection_cleared a/1003
		connection_cleared a/1002
		originated b/1003
		delivered b/1002
		connection_cleared b/1003
		connection_cleared b/1002
		originated c/1003
		failed c/1004
		connection_cleared c/1003
		connection_cleared c/1004`,
	"call-to-outside": `
		originated a/1001
		delivered a/95550199
		established a/95550199
		connection_cleared a/1001
		connection_cleared a/95550199`,
	"call-forwarded-by-phone": `
		originated a/1003
		diverted a/1002 to 1001
		delivered a/1001
		established a/1001
		connection_cleared a/1003
		connection_cleared a/1001`,
	"call-pickup": `
		delivered a/1001
		originated b/1003
		connection_cleared b/1003
		established a/1003
		connection_cleared a/1001
		connection_cleared a/1003
		connection_cleared a/5550100`,
	"conference-three-way": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		established b/1002
		conferenced a/1001 and b to 1002 [5550100 connected] [1001 connected] [1002 connected]
		connection_cleared a/1001
		connection_cleared a/1002
		connection_cleared a/5550100`,
	// Of who dials into the room the first one is alone, and then it is a conference.
	"conference-room": `
		originated a/1001
		originated b/1002
		established a/8001
		established b/8001
		connection_cleared b/8001
		connection_cleared b/1002
		delivered c/1002
		established c/1002
		connection_cleared a/8001
		conferenced c/1002 and a to 1001 [5550100 connected] [1002 connected] [1001 connected]
		connection_cleared c/1001
		connection_cleared c/5550100
		connection_cleared c/1002`,
	// Two callers are parked, and one is taken back.
	"call-parked": `
		delivered a/1001
		established a/1001
		transferred a/1001 to 700 [5550100 connected]
		delivered b/1002
		established b/1002
		transferred b/1002 to 700 [5550101 connected]
		originated c/1003
		connection_cleared c/1003
		delivered a/1003
		established a/1003
		connection_cleared a/1003
		connection_cleared a/5550100
		connection_cleared b/5550101`,
	// Nobody takes the caller back in time, and who parked them rings.
	"call-parked-comes-back": `
		originated a/1002
		delivered a/1001
		established a/1001
		transferred a/1001 to 700 [1002 connected]
		delivered a/1001
		established a/1001
		connection_cleared a/1001
		connection_cleared a/1002`,
	// Both are taken back, of which Asterisk tells before they meet or afterwards.
	"calls-parked-listed": `
		originated a/1003
		delivered a/1001
		established a/1001
		transferred a/1001 to 700 [1003 connected]
		originated b/1004
		delivered b/1002
		established b/1002
		transferred b/1002 to 700 [1004 connected]
		originated c/1002
		connection_cleared c/1002
		established a/1002
		connection_cleared a/1003
		connection_cleared a/1002
		originated d/1001
		connection_cleared d/1001
		established b/1001
		connection_cleared b/1001
		connection_cleared b/1004`,
	"conference-room-hold": `
		originated a/1010
		originated b/1011
		connection_cleared a/1010
		delivered c/1010
		established c/1010
		conferenced c/1010 and b to 1011 [5550100 connected] [1010 connected] [1011 connected]
		held c/1010
		retrieved c/1010
		connection_cleared c/1010
		connection_cleared c/5550100
		connection_cleared c/1011`,
	"consultation-feature-code": `
		delivered a/1010
		established a/1010
		held a/1010
		originated b/1010
		delivered b/1011
		established b/1011
		transferred a/1010 and b to 1011 [5550100 connected] [1011 connected]
		connection_cleared a/1011
		connection_cleared a/5550100`,
	"device-states": `
		back_in_service 1004
		originated a/1004
		delivered a/1002
		established a/1002
		connection_cleared a/1002
		connection_cleared a/1004
		out_of_service 1004`,
	"originate": `
		service_initiated a/1001
		originated a/1001
		delivered a/1002
		established a/1002
		connection_cleared a/1001
		connection_cleared a/1002`,
	"originate-fails": `
		service_initiated a/1001
		connection_cleared a/1001
		service_initiated b/1001
		failed b/1001
		connection_cleared b/1001`,
	"originate-local": `
		service_initiated a/1010
		originated a/1010
		delivered a/1011
		established a/1011
		connection_cleared a/1010
		connection_cleared a/1011`,
	// Who pages didn't dial those phones, and yet it calls them.
	"page": `
		originated a/1004
		delivered a/1010
		delivered a/1011
		established a/1011
		established a/1010
		connection_cleared a/1004
		connection_cleared a/1011
		connection_cleared a/1010`,
	"queue-abandon": `
		queued a/7001
		delivered a/1001
		connection_cleared a/5550100
		connection_cleared a/7001
		connection_cleared a/1001`,
	"queue-answer": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		agent_ready_event 1001
		connection_cleared a/5550100
		connection_cleared a/1001`,
	"queue-local-busy": `
		queued a/7001
		delivered a/1014
		delivered a/1013
		failed a/1013
		established a/1014
		connection_cleared a/1013
		diverted a/7001 to 1014
		agent_busy_event 1014
		agent_ready_event 1014
		connection_cleared a/1014
		connection_cleared a/5550100`,
	"queue-local-member": `
		queued a/7002
		delivered a/1001
		established a/1001
		diverted a/7002 to 1001
		agent_busy_event 1001
		agent_ready_event 1001
		connection_cleared a/5550100
		connection_cleared a/1001`,
	// The agent is busy until the call ends, not until the Local channels do.
	"queue-local-optimised": `
		queued a/7001
		delivered a/1013
		delivered a/1014
		established a/1013
		connection_cleared a/1014
		diverted a/7001 to 1013
		agent_busy_event 1013
		held a/1013
		retrieved a/1013
		agent_ready_event 1013
		connection_cleared a/1013
		connection_cleared a/5550100`,
	"queue-login-logout": `
		agent_logged_on 1003
		agent_ready_event 1003
		agent_logged_off 1003`,
	// 1001 is in a second queue, and not paused there.
	"queue-pause": `
		agent_not_ready_event 1002
		agent_ready_event 1002`,
	"queue-ring-no-answer": `
		queued a/7001
		delivered a/1001
		diverted a/1001 to 7001
		delivered a/1002
		established a/1002
		diverted a/7001 to 1002
		agent_busy_event 1002
		agent_ready_event 1002
		connection_cleared a/5550100
		connection_cleared a/1002`,
	"queue-timeout": `
		queued a/7003
		diverted a/7003 to
		connection_cleared a/5550100`,
	// Into a room with 1001, and from there to 1002 alone.
	"redirect": `
		delivered a/1001
		established a/1001
		connection_cleared a/5550100
		delivered b/1002
		established b/1002
		connection_cleared b/1002
		connection_cleared b/5550100
		connection_cleared a/1001`,
	"restart": ``, // of a call that began before
	// Who is busy has no part in the call any more once another phone answers.
	"ring-group-one-busy": `
		delivered a/1010
		delivered a/1011
		delivered a/1012
		failed a/1010
		established a/1011
		connection_cleared a/1010
		connection_cleared a/1012
		connection_cleared a/1011
		connection_cleared a/5550100`,
	"ring-group-pickup": `
		delivered a/1010
		delivered a/1011
		originated b/1012
		connection_cleared b/1012
		established a/1012
		connection_cleared a/1010
		connection_cleared a/1011
		connection_cleared a/1012
		connection_cleared a/5550100`,
	"snapshots": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		held a/1001
		originated b/1003
		delivered b/1002
		queued c/7001
		connection_cleared b/1003
		connection_cleared b/1002
		connection_cleared c/5550100
		connection_cleared c/7001
		agent_ready_event 1001
		connection_cleared a/5550100
		connection_cleared a/1001`,
	"transfer-attended-feature-code": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		established b/1002
		transferred a/1001 and b to 1002 [5550100 connected] [1002 connected]
		connection_cleared a/1002
		connection_cleared a/5550100`,
	"transfer-attended-phone": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		established b/1002
		retrieved a/1001
		transferred a/1001 and b to 1002 [5550100 connected] [1002 connected]
		connection_cleared a/5550100
		connection_cleared a/1002`,
	"transfer-attended-phone-from-queue": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		held a/1001
		originated b/1001
		delivered b/1003
		established b/1003
		retrieved a/1001
		transferred a/1001 and b to 1003 [5550100 connected] [1003 connected]
		agent_ready_event 1001
		connection_cleared a/5550100
		connection_cleared a/1003`,
	"transfer-attended-while-ringing": `
		delivered a/1001
		established a/1001
		held a/1001
		originated b/1001
		delivered b/1002
		retrieved a/1001
		transferred a/1001 and b to 1002 [5550100 connected] [1002 alerting]
		established a/1002
		connection_cleared a/5550100
		connection_cleared a/1002`,
	// Who called consults and transfers, and who was called sends the rest on.
	"transfer-by-caller": `
		originated a/1001
		delivered a/1002
		established a/1002
		originated b/1001
		held a/1001
		delivered b/1003
		established b/1003
		retrieved a/1001
		transferred a/1001 and b to 1003 [1002 connected] [1003 connected]
		transferred a/1002 to 1004 [1003 connected]
		delivered a/1004
		established a/1004
		connection_cleared a/1003
		connection_cleared a/1004`,
	"transfer-blind-phone": `
		delivered a/1001
		established a/1001
		transferred a/1001 to 1002 [5550100 connected]
		delivered a/1002
		established a/1002
		connection_cleared a/5550100
		connection_cleared a/1002`,
	"agent-login": `
		originated a/1004
		connection_cleared a/1004
		queued b/7004
		established b/1004
		diverted b/7004 to 1004
		agent_busy_event 2001
		agent_ready_event 2001
		connection_cleared b/5550171
		connection_cleared b/1004`,
	"app-calls-outside": `
		originated a/1002
		delivered a/5550142
		established a/5550142
		connection_cleared a/1002
		connection_cleared a/5550142`,
	"attended-transfer-into-queue": `
		delivered a/1003
		established a/1003
		held a/1003
		originated b/1003
		queued b/7003
		retrieved a/1003
		transferred a/1003 and b to 7003 [5550177 connected] [7003 queued]
		agent_logged_on 1004
		agent_ready_event 1004
		delivered a/1004
		established a/1004
		diverted a/7003 to 1004
		agent_busy_event 1004
		agent_ready_event 1004
		connection_cleared a/5550177
		connection_cleared a/1004
		agent_logged_off 1004`,
	"caller-hangs-up-first": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		held a/1001
		retrieved a/1001
		agent_ready_event 1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"carrier-rings-with-183": `
		originated a/1003
		delivered a/5550142
		established a/5550142
		connection_cleared a/5550142
		connection_cleared a/1003`,
	"chan-sip-missed-call": `
		delivered a/1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"chan-sip-trunk-to-queue": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		agent_ready_event 1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"click-to-call-by-local": `
		service_initiated a/1003
		originated a/1003
		delivered a/5550142
		established a/5550142
		connection_cleared a/5550142
		connection_cleared a/1003`,
	"desk-and-app-desk-answers": `
		delivered a/1002
		established a/1002
		connection_cleared a/5550177
		connection_cleared a/1002`,
	"dialler-calls-customer": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		agent_ready_event 1001
		connection_cleared a/5550142
		connection_cleared a/1001`,
	"menu-to-queue": `
		queued a/7001
		delivered a/1001
		established a/1001
		diverted a/7001 to 1001
		agent_busy_event 1001
		held a/1001
		retrieved a/1001
		agent_ready_event 1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"named-queue": `
		queued a/7010
		delivered a/1001
		established a/1001
		diverted a/7010 to 1001
		agent_busy_event 1001
		agent_ready_event 1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"outbound-transfer-to-queue": `
		originated a/1003
		delivered a/5550142
		established a/5550142
		transferred a/1003 to 7001 [5550142 connected]
		queued a/7001
		delivered a/1001
		connection_cleared a/5550142
		connection_cleared a/1001
		connection_cleared a/7001`,
	"trunk-dialled-in-subroutine": `
		originated a/1003
		delivered a/5550242
		established a/5550242
		connection_cleared a/5550242
		connection_cleared a/1003`,
	"trunk-named-by-number": `
		delivered a/1001
		established a/1001
		connection_cleared a/5550177
		connection_cleared a/1001`,
	"two-contacts": `
		delivered a/1005
		established a/1005
		connection_cleared a/5550177
		connection_cleared a/1005`,
	"agent-login-two-calls": `
		originated a/1014
		established a/*60
		connection_cleared a/1014
		connection_cleared a/*60
		queued b/7002
		established b/1014
		diverted b/7002 to 1014
		agent_busy_event 2001
		agent_ready_event 2001
		connection_cleared b/5550100
		connection_cleared b/1014
		queued c/7002
		established c/1014
		diverted c/7002 to 1014
		agent_busy_event 2001
		agent_ready_event 2001
		connection_cleared c/5550101
		connection_cleared c/1014`,
	"anonymous-callers-in-a-room": `
		originated a/1010
		established a/8001
		connection_cleared a/8001
		established a/anonymous
		established a/anonymous-00000008
		connection_cleared a/anonymous
		connection_cleared a/anonymous-00000008
		connection_cleared a/1010`,
	"deflected-and-cleared-by-ami": `
		delivered a/1010
		diverted a/1010 to
		delivered a/1012
		established a/1012
		connection_cleared a/5550101
		connection_cleared a/1012`,
	"pickup-by-replaces": `
		delivered a/1010
		originated b/1012
		connection_cleared b/1012
		established a/1012
		connection_cleared a/1010
		connection_cleared a/5550100
		connection_cleared a/1012`,
	"transfer-before-bridge": `
		delivered a/1010
		established a/1010
		held a/1010
		originated b/1010
		delivered b/1012
		established b/1012
		retrieved a/1010
		transferred a/1010 and b to 1012 [anonymous connected] [1012 connected]
		held a/1012
		delivered c/1012
		established c/1012
		connection_cleared c/1012
		connection_cleared c/anonymous
		connection_cleared a/1012
		connection_cleared a/anonymous`,
	"voicemail": `
		originated a/1010
		established a/*97
		connection_cleared a/1010
		connection_cleared a/*97`,
}
