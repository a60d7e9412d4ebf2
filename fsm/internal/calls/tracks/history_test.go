package tracks_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A history is a list of steps of the switch and of its link. A step that is not possible is skipped, so
// any part of a history is a history too.
type history []step

type step struct {
	verb      verb
	who, whom party
	call      label
	ms        int64
}

// verb is the text of a step, with placeholders for its fields.
type verb string

// The moves of the switch.
const (
	dials          verb = "WHO calls WHOM in CALL"
	dialsByRequest verb = "WHO calls WHOM in CALL by MakeCall"
	dialsBusy      verb = "WHO finds WHOM busy in CALL"
	consults       verb = "WHO consults WHOM in CALL"
	ends           verb = "CALL ends"
	leaves         verb = "WHO leaves CALL"
	answers        verb = "WHO answers CALL"
	holds          verb = "WHO holds CALL"
	retrieves      verb = "WHO retrieves CALL"
	passes         verb = "WHO passes CALL to WHOM"
	transfers      verb = "WHO transfers into CALL"
	conferences    verb = "WHO conferences into CALL"
)

// The steps of the link.
const (
	waits      verb = "MS ms pass"
	lags       verb = "WHO lags by MS ms"
	cut        verb = "the gap begins"
	reconnects verb = "the link returns"
	monitors   verb = "WHO is monitored"
	advances   verb = "the resync of WHO advances" // by one request or response
	resyncs    verb = "WHO is resynced"
	queries    verb = "a client queries WHO"
)

var (
	moveVerbs = []verb{dials, dialsByRequest, dialsBusy, consults, ends, leaves, answers, holds, retrieves, passes, transfers, conferences}
	linkVerbs = []verb{waits, lags, cut, reconnects, monitors, advances, resyncs, queries}
)

func (v verb) startsCall() bool {
	return v == dials || v == dialsByRequest || v == dialsBusy || v == consults
}

func (s step) String() string {
	fields := strings.NewReplacer("WHOM", s.whom.String(), "WHO", s.who.String(), "CALL", fmt.Sprint("#", s.call), "MS", fmt.Sprint(s.ms))
	return fields.Replace(string(s.verb))
}

func (h history) String() string {
	var all []string
	for _, s := range h {
		all = append(all, s.String())
	}
	return strings.Join(all, ", ")
}

// parse reads a history as String writes it.
func parse(text string) (h history) {
	for part := range strings.SplitSeq(text, ",") {
		if words := strings.Fields(part); len(words) > 0 {
			h = append(h, parseStep(words))
		}
	}
	return h
}

func parseStep(words []string) step {
	text := strings.Join(words, " ")
	for _, v := range slices.Concat(moveVerbs, linkVerbs) {
		s, pattern := step{verb: v}, strings.Fields(string(v))
		for i := range min(len(pattern), len(words)) {
			n, _ := strconv.ParseInt(strings.TrimPrefix(words[i], "#"), 10, 64) // a wrong number fails the comparison below
			switch pattern[i] {
			case "WHO":
				s.who = partyNamed(words[i])
			case "WHOM":
				s.whom = partyNamed(words[i])
			case "CALL":
				s.call = label(n)
			case "MS":
				s.ms = n
			}
		}
		if s.String() == text {
			return s
		}
	}
	panic("unknown step: " + text)
}

// partyNamed returns 0 for an unknown name.
func partyNamed(name string) party {
	for p := range partyLimit {
		if p.String() == name {
			return p
		}
	}
	return 0
}

// shrink removes steps from a failing history, until it needs each one to fail.
func (h history) shrink(fails func(history) bool) history {
	for size := (len(h) + 1) / 2; size > 0; {
		before := len(h)
		for end := len(h); end > 0; end -= size {
			shorter := slices.Concat(h[:max(end-size, 0)], h[end:])
			if fails(shorter) {
				h = shorter
			}
		}
		if size > 1 || len(h) == before {
			size /= 2
		}
	}
	return h
}
