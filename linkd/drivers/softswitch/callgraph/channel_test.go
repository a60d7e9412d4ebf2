package callgraph

import (
	"slices"
	"strings"
	"testing"
)

func TestSetupKeepsCallingAndAnsweringApart(t *testing.T) {
	for name, x := range map[string]struct {
		step func(*setup)
		want [4]standing // from each standing, in the order of their declaration
	}{
		"becomeCaller":  {(*setup).becomeCaller, [4]standing{callingParty, callingParty, answeringCaller, answeringCaller}},
		"answer":        {(*setup).answer, [4]standing{answeringParty, answeringCaller, answeringParty, answeringCaller}},
		"retractAnswer": {(*setup).retractAnswer, [4]standing{unconnected, callingParty, unconnected, callingParty}},
		"standBy":       {(*setup).standBy, [4]standing{unconnected, unconnected, unconnected, unconnected}},
	} {
		for from, want := range x.want {
			s := setup{standing: standing(from)}
			x.step(&s)
			if s.standing != want {
				t.Errorf("%s from %d gives %d, want %d", name, from, s.standing, want)
			}
		}
	}
}

func TestDialKeepsAPhoneAlerted(t *testing.T) {
	var s setup
	s.MarkAlerted()
	s.MarkDialled()
	if s.origin != alertedByPBX || !s.WasDialled() {
		t.Errorf("origin %d", s.origin)
	}
}

func TestConsultationAlternatesUntilItReconnects(t *testing.T) {
	h := holding{consultation: inSecondCall}
	for _, want := range []consultationState{backInFirstCall, inSecondCall} {
		h.hold = holdsCall
		h.alternate()
		if h.consultation != want || h.IsHeld() {
			t.Errorf("%+v, want consultation %d without a hold", h, want)
		}
	}
	h.reconnect()
	h.dropHold() // the PBX's event is still to come
	if h.IsConsulting() || h.hold != resuming {
		t.Errorf("after reconnecting: %+v", h)
	}
}

func TestQueueCanGiveUpBeforeOrAfterThePickUp(t *testing.T) {
	var before, after routing
	before.markGivenUp()
	before.markTaken()
	after.markTaken()
	after.markGivenUp()
	if before.wait != takenTooLate || after.wait != takenTooLate {
		t.Errorf("states %d and %d", before.wait, after.wait)
	}
	after.forgetTaken()
	if after.wait != givenUp {
		t.Errorf("without the pick-up: state %d", after.wait)
	}
}

func TestFirstHangupRequestKeepsItsPlace(t *testing.T) {
	var first, second, none clearing
	first.requestHangup(0)
	second.requestHangup(first.request)
	first.requestHangup(second.request)
	order := []*clearing{&first, &second, &none}
	for i, a := range order {
		for j, b := range order {
			if a.hungUpBefore(b) != (i < j) {
				t.Errorf("channel %d before channel %d: %t", i, j, a.hungUpBefore(b))
			}
		}
	}
}

func TestIdleHostStaysIdleOutsideItsRoom(t *testing.T) {
	b := bridging{Bridge: "room", bridgeKind: RoomBridge, place: 2, seat: hostSeat, attendance: idle, Peers: 1}
	b.vacate()
	if want := (bridging{attendance: idle, Peers: 1}); b != want {
		t.Errorf("%+v, want %+v", b, want)
	}
}

func TestListedHoldIsUnsureUnlessListsShowEveryHold(t *testing.T) {
	if e := evidenceOf(Row{}, Dialect{ListsHolds: true}); e != (evidence{source: listed}) {
		t.Errorf("from complete lists: %+v", e)
	}
	want := evidence{source: listedInApplication, ownHold: holdUnsure, peerHold: listedOffHold}
	if e := evidenceOf(Row{Runs: true, OffHold: true}, Dialect{}); e != want {
		t.Errorf("%+v, want %+v", e, want)
	}
}

func TestSavedPrivacyOutlastsThePresentation(t *testing.T) {
	for asked, want := range map[privacy]bool{privacyAsPresented: false, privacySaved: true} {
		id := callerID{privacy: asked, presentation: presentationWithheld}
		id.SetWithheld(false)
		if id.IsWithheld() != want {
			t.Errorf("privacy %d: withheld is %t", asked, id.IsWithheld())
		}
	}
}

func TestEachStateHasTheNoteOfRelease013(t *testing.T) {
	names := Directory{Dialect: Dialect{Parse: func(string) NameParts { return NameParts{} }}}
	for flags, c := range map[string]Channel{
		"": {
			identity: identity{naming: namedByNumber, rights: transfersAllowed}, callerID: callerID{firstNumber: numberMissing},
			setup: setup{dial: dialStands}, bridging: bridging{departure: leftNoPeer}, clearing: clearing{life: alive},
		},
		"phone":           {identity: identity{naming: namedByEndpoint}},
		"restricted":      {identity: identity{rights: transfersBarred}},
		"preset":          {callerID: callerID{firstNumber: numberPreset}},
		"withheld":        {callerID: callerID{presentation: presentationWithheld}},
		"masked":          {callerID: callerID{shownID: replacedID}},
		"dialled":         {setup: setup{origin: dialledOut}},
		"dialled alerts":  {setup: setup{origin: alertedByPBX}},
		"caller":          {setup: setup{standing: callingParty}},
		"answered":        {setup: setup{standing: answeringParty}},
		"caller answered": {setup: setup{standing: answeringCaller}},
		"ringing":         {setup: setup{alerting: ringing}},
		"abandoned":       {setup: setup{dial: dialAbandoned}},
		"room":            {bridging: bridging{bridgeKind: RoomBridge}},
		"host":            {bridging: bridging{seat: hostSeat}},
		"idle":            {bridging: bridging{attendance: idle}},
		"leftFirst":       {bridging: bridging{departure: leftPeer}},
		"held":            {holding: holding{hold: holdsCall}},
		"resuming":        {holding: holding{hold: resuming}},
		"double":          {holding: holding{consultation: inSecondCall}},
		"double swapped":  {holding: holding{consultation: backInFirstCall}},
		"recalled":        {transferring: transferring{purpose: recallDial}},
		"taken":           {routing: routing{wait: taken}},
		"gaveUp":          {routing: routing{wait: givenUp}},
		"taken gaveUp":    {routing: routing{wait: takenTooLate}},
		"announcing":      {serving: serving{offer: announcing}},
		"listens":         {overhearing: overhearing{hearing: hearsByTap}},
		"hanging":         {clearing: clearing{life: hangingUp}},
		"released":        {clearing: clearing{connection: released}},
		"dormant":         {clearing: clearing{presence: dormant}},
	} {
		c.ID = "1"
		want := strings.Join(slices.Concat(strings.Fields(flags), []string{""}), "=1&")
		if got := c.note(); got != want {
			t.Errorf("note %q, want %q", got, want)
		}
		g, _ := Restore(map[string]string{channelKey + c.ID: want}, names)
		if got := *g.Channels[c.ID]; got != c {
			t.Errorf("%q is restored as %+v", want, got)
		}
	}
}
