package callgraph

// setup is the way in which a channel has come into its call. dial.go has the operations.
type setup struct {
	origin   origin
	standing standing
	alerting alerting
	dial     dialOutcome

	exten   string   // the extension that it has dialled
	Dialler *Channel // the channel that called it, until one of the two leaves a bridge
	Pair    *Channel // the other half of a local pair
	awaits  *Channel // after it has picked up: the local channel that has yet to join the caller
	refusal string   // the cause with which its party has refused the dial
	failed  string   // the cause with which its dial has failed
}

// origin is the side that has started a channel. It only advances, in this order.
type origin uint8

const (
	calledIn     origin = iota // its party, or no event has shown a dial yet
	dialledOut                 // the PBX
	alertedByPBX               // the PBX itself, and nothing shows that this is to make a call for the party
)

// standing is a party's place in its present call.
type standing uint8

const (
	unconnected     standing = iota // it has neither called nor answered
	callingParty                    // it has made the call
	answeringParty                  // it has answered, or has joined from another call
	answeringCaller                 // it has answered and then called, as in click to call or a consultation
)

func standingOf(calls, answered bool) standing {
	switch {
	case calls && answered:
		return answeringCaller
	case calls:
		return callingParty
	case answered:
		return answeringParty
	}
	return unconnected
}

type alerting uint8

const (
	silent  alerting = iota
	ringing          // or it sends early media; until its answer counts
)

type dialOutcome uint8

const (
	dialStands    dialOutcome = iota // it is under way or was answered, or there was none
	dialAbandoned                    // it has ended without an answer
)

// WasDialled reports whether the PBX has called the channel.
func (s *setup) WasDialled() bool { return s.origin != calledIn }

// MarkDialled notes that the PBX has called the channel.
func (s *setup) MarkDialled() { s.origin = max(s.origin, dialledOut) }

// MarkAlerted is MarkDialled for a phone that is reported as alerting although it has no caller.
func (s *setup) MarkAlerted() { s.origin = alertedByPBX }

// IsCaller reports whether the party has called, or the PBX has called it first to make a call for it.
func (s *setup) IsCaller() bool { return s.standing == callingParty || s.standing == answeringCaller }

// HasAnswered reports whether the party was called, and has taken the call.
func (s *setup) HasAnswered() bool {
	return s.standing == answeringParty || s.standing == answeringCaller
}

// IsAbandoned reports whether the channel's dial has ended without an answer.
func (s *setup) IsAbandoned() bool { return s.dial == dialAbandoned }

func (s *setup) isConnected() bool { return s.standing != unconnected }
func (s *setup) isRinging() bool   { return s.alerting == ringing }

func (s *setup) becomeCaller() { s.standing = standingOf(true, s.HasAnswered()) }

func (s *setup) answer() {
	s.standing = standingOf(s.IsCaller(), true)
	s.alerting = silent
}

// retractAnswer corrects a list that shows a channel as answered before its party has confirmed.
func (s *setup) retractAnswer() { s.standing = standingOf(s.IsCaller(), false) }

// standBy prepares a channel that stays off hook for its next call.
func (s *setup) standBy() { s.standing, s.exten = unconnected, "" }
