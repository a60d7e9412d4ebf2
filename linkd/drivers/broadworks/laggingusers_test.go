package broadworks

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/transport/xsi"
)

// lagRig has the idle users 1000 to 1002 and the queue 7000, long after its claim. It commits each event at once.
type lagRig struct {
	*rig
	receive func(...userEvent)
}

// withLagRig runs a test with the shared set, and with hot standby.
func withLagRig(t *testing.T, test func(*lagRig)) {
	for _, mode := range []string{"shared", "hot"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				base, take := subscribedRig(t)
				base.state.AnyCall.Connections = nil
				base.watchIdle("1002", "7000")
				r := &lagRig{rig: base}
				if mode == "hot" {
					take = func(e userEvent) {
						r.feed(ownset.Item{Device: e.user, User: e.user + "@pbx.example", Event: r.event(e.user, e.data), At: time.Now()})
					}
				}
				r.receive = func(events ...userEvent) {
					for _, e := range events {
						take(e)
						r.commitAll()
					}
				}
				time.Sleep(time.Minute)
				test(r)
			})
		})
	}
}

// gaps removes the facts, and returns the devices whose gaps they report.
func (r *lagRig) gaps() string {
	var devices []string
	r.c.WithEventLock(func() {
		for _, f := range r.Facts {
			if f.GetLost().GetMissed() {
				devices = append(devices, f.GetLost().Device)
			}
		}
		r.Facts = nil
	})
	slices.Sort(devices)
	return strings.Join(slices.Compact(devices), " ")
}

// wantWait delivers an event, and checks whether it waits for a certain cause. It must be mapped afterwards.
func (r *lagRig) wantWait(e userEvent, want time.Duration) {
	r.Helper()
	isMapped := func() (is bool) {
		r.c.WithEventLock(func() { is = slices.ContainsFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.Target == e.user }) })
		return is
	}
	r.want(r.gaps(), "")
	r.receive(e)
	synctest.Sleep(xsiintake.CauseWait)
	if waits := !isMapped(); waits != (want > xsiintake.CauseWait) {
		r.Errorf("the event of %s waits: %v, want a wait of %s", e.user, waits, want)
	}
	synctest.Sleep(want - xsiintake.CauseWait)
	if !isMapped() {
		r.Errorf("the event of %s waits for longer than %s", e.user, want)
	}
}

// at returns a user's event about the call x. A change edits that call.
func at(user string, typ xsi.EventType, p xsi.Personality, s xsi.CallState, far string, changes ...func(*xsi.Call)) userEvent {
	c := call(user+"x", "x", p, s, far)
	for _, change := range changes {
		change(&c)
	}
	return userEvent{user, told(typ, c)}
}

func ringing(user, caller string, changes ...func(*xsi.Call)) userEvent {
	return at(user, xsi.CallReceived, xsi.Terminator, xsi.CallAlerting, caller, changes...)
}

func dialling(user, callee string) userEvent {
	return at(user, xsi.CallOriginated, xsi.Originator, xsi.CallAlerting, callee)
}

func startedAt(ms xsi.Timestamp) func(*xsi.Call)  { return func(c *xsi.Call) { c.StartTime = ms } }
func answeredAt(ms xsi.Timestamp) func(*xsi.Call) { return func(c *xsi.Call) { c.AnswerTime = ms } }
func byFarEnd(c *xsi.Call)                        { c.ReleasedBy = xsi.RemoteRelease }
func ofHuntGroup(c *xsi.Call)                     { c.HuntGroupUser = "sales@pbx.example" }
func ofQueue(c *xsi.Call)                         { c.ACD = &xsi.ACDCallInfo{UserID: "7000@pbx.example"} }

func redirectedBy(user string, reason xsi.RedirectReason) func(*xsi.Call) {
	return func(c *xsi.Call) {
		c.Redirections = []xsi.Redirection{{Party: &xsi.Party{UserID: user + "@pbx.example"}, Reason: reason}}
	}
}

func queued(typ xsi.EventType) userEvent {
	caller := xsi.Party{Address: xsi.Address{URI: "tel:+555"}}
	return userEvent{"7000", &xsi.QueueEvent{Type: typ, Entry: xsi.QueueEntry{CallID: "q", ExtTrackingID: "x", RemoteParty: caller, AddTime: 1}}}
}

var (
	// internalCall is an established call from 1000 to 1001.
	internalCall = []userEvent{
		dialling("1000", "1001"), ringing("1001", "1000"),
		at("1001", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "1000", answeredAt(1)),
		at("1000", xsi.CallAnswered, xsi.Originator, xsi.CallActive, "1001", answeredAt(1)),
	}
	emptySnapshot = &xsi.CallSnapshot{Type: xsi.CallSubscription}
)

// The last event of each case is the second phone's.
func TestPhonesThatRingTogetherAreNeitherDelayedNorAGap(t *testing.T) {
	offered := []userEvent{queued(xsi.ACDCallAdded), queued(xsi.ACDCallOfferedToAgent)}
	for name, events := range map[string][]userEvent{
		"external caller":   {ringing("1001", "+555"), ringing("1002", "+555")},
		"anonymous caller":  {ringing("1001", ""), ringing("1002", "")},
		"internal caller":   {dialling("1000", "1001"), ringing("1001", "1000"), ringing("1002", "1000")},
		"hidden colleague":  {dialling("1000", "1001"), ringing("1001", ""), ringing("1002", "")},
		"delayed ringing":   {ringing("1001", "+555"), ringing("1002", "+555", startedAt(12000))},
		"simultaneous ring": {ringing("1001", "+555"), ringing("1002", "+555", redirectedBy("1001", "follow-me"))},
		"hunt group":        {ringing("1001", "+555", ofHuntGroup), ringing("1002", "+555", ofHuntGroup, startedAt(30))},
		"slow hunt group":   {ringing("1001", "+555", ofHuntGroup, startedAt(1)), ringing("1002", "+555", ofHuntGroup, startedAt(900))},
		"hunt group whose first start is unknown": {ringing("1001", "+555", ofHuntGroup, startedAt(0)), ringing("1002", "+555", ofHuntGroup, startedAt(12000))},
		"queue":                  append(offered, ringing("1001", "+555", ofQueue), ringing("1002", "+555", ofQueue, startedAt(30))),
		"an agent's other phone": append(offered, ringing("1001", "+555", ofQueue), ringing("1002", "+555")),
		"the first has answered": {
			ringing("1001", "+555"), at("1001", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "+555", answeredAt(500)), ringing("1002", "+555"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLagRig(t, func(r *lagRig) {
				for _, e := range events {
					r.wantWait(e, xsiintake.CauseWait)
				}
				time.Sleep(5 * time.Second)
				r.receive(at("1001", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "+555"), queued(xsi.ACDCallAnsweredByAgent))
				time.Sleep(time.Minute)
				r.want(r.gaps(), "")
			})
		})
	}
}

// The last event of each case lacks its cause, which never comes.
func TestOnlyACertainCauseIsAwaitedForLong(t *testing.T) {
	byNumber := func(c *xsi.Call) { c.RemoteParty = xsi.Party{Address: xsi.Address{URI: "tel:1000"}} }
	hold := at("1000", xsi.CallWasHeld, xsi.Originator, xsi.CallHeld, "1001")
	echo := at("1001", xsi.CallWasHeld, xsi.Terminator, xsi.CallRemoteHeld, "1000")
	retrieval := at("1000", xsi.CallRetrieved, xsi.Originator, xsi.CallActive, "1001")
	retrievalEcho := at("1001", xsi.CallRetrieved, xsi.Terminator, xsi.CallActive, "1000")
	after := func(events ...userEvent) []userEvent { return slices.Concat(internalCall, events) }
	const short, long = xsiintake.CauseWait, xsiintake.CertainWait
	for name, c := range map[string]struct {
		events []userEvent
		wait   time.Duration
	}{
		"a caller named by ID":          {[]userEvent{ringing("1001", "1000")}, long},
		"a caller matched by number":    {[]userEvent{ringing("1001", "", byNumber)}, short},
		"a queue":                       {[]userEvent{ringing("1001", "+555", ofQueue)}, long},
		"a user that forwards at once":  {[]userEvent{ringing("1002", "+555", redirectedBy("1001", xsi.RedirectUnconditional))}, long},
		"a phone that has deflected":    {[]userEvent{ringing("1001", "+555"), ringing("1002", "+555", redirectedBy("1001", xsi.RedirectDeflection))}, long},
		"a hunt group's previous phone": {[]userEvent{ringing("1001", "+555", ofHuntGroup, startedAt(1)), ringing("1002", "+555", ofHuntGroup, startedAt(12000))}, long},
		"an agent who has refused at once": {[]userEvent{
			queued(xsi.ACDCallAdded), ringing("1001", "+555", ofQueue, startedAt(1)), queued(xsi.ACDCallBounced), ringing("1002", "+555", ofQueue, startedAt(400)),
		}, long},
		"a blind transfer":            {after(ringing("1002", "1000")), long},
		"a hold":                      {after(echo), long},
		"a second hold":               {after(hold, echo, retrieval, retrievalEcho, echo), long},
		"a hold that is already over": {after(hold, retrieval, echo), short},
		"a hang-up":                   {after(at("1001", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "1000", byFarEnd)), long},
	} {
		t.Run(name, func(t *testing.T) {
			withLagRig(t, func(r *lagRig) {
				last := len(c.events) - 1
				r.receive(c.events[:last]...)
				r.wantWait(c.events[last], c.wait)
				r.receive(userEvent{"1000", emptySnapshot})
				time.Sleep(time.Minute)
				r.want(r.gaps(), "") // an expired wait alone is no gap
			})
		})
	}
}

func TestUsersThatAwaitEachOtherAreNotDelayed(t *testing.T) {
	withLagRig(t, func(r *lagRig) {
		r.receive(internalCall...)
		r.receive(at("1000", xsi.CallWasReleased, xsi.Originator, xsi.CallReleased, "1001", byFarEnd))
		r.wantWait(at("1001", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "1000", byFarEnd), xsiintake.CauseWait)
		r.want(r.gaps(), "")
	})
}

func TestFactsDoNotDependOnAUsersLag(t *testing.T) {
	events := slices.Concat(internalCall, []userEvent{
		at("1000", xsi.CallWasHeld, xsi.Originator, xsi.CallHeld, "1001"), at("1001", xsi.CallWasHeld, xsi.Terminator, xsi.CallRemoteHeld, "1000"),
		at("1001", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "1000"),
		at("1000", xsi.CallWasReleased, xsi.Originator, xsi.CallReleased, "1001", byFarEnd),
	})
	const want = "originated x/1000 calling=1000 called=1001; delivered x/1001 calling=1000 called=1001; " +
		"established x/1001 calling=1000 called=1001; held x/1000; connectioncleared x/1001; connectioncleared x/1000"
	for _, lag := range []time.Duration{0, 200 * time.Millisecond, time.Second} {
		for _, lagging := range []string{"1000", "1001"} {
			isLate := func(e userEvent) bool { return e.user == lagging }
			withLagRig(t, func(r *lagRig) {
				r.receive(slices.DeleteFunc(slices.Clone(events), isLate)...)
				time.Sleep(lag)
				r.receive(slices.DeleteFunc(slices.Clone(events), func(e userEvent) bool { return !isLate(e) })...)
				r.want(strings.Join(r.mapped(), "; "), want)
			})
		}
	}
}

func TestCauseThatFollowsItsEffectIsAGapOfBothUsers(t *testing.T) {
	for level, want := range map[uint32]string{18: "", 19: "1000 1001"} {
		withLagRig(t, func(r *lagRig) {
			r.state.FeatureLevel = level
			r.receive(internalCall[0], internalCall[3])
			time.Sleep(2 * xsiintake.CertainWait)
			r.want(r.gaps(), "")
			r.receive(internalCall[1], internalCall[2])
			r.want(r.gaps(), want)
		})
	}
}

// The call lies wholly in the callee's gap, so no snapshot shows it.
func TestGapOfTheCalleeIsAGapOfItsCaller(t *testing.T) {
	gap := func(r *lagRig) { r.feed(ownset.Item{Kind: ownset.Gap, Device: "1001", Reason: "test"}) }
	repair := func(r *lagRig) { r.receive(userEvent{"1001", emptySnapshot}) }
	answer := func(r *lagRig) { r.receive(internalCall[3]) }
	pause := func(*lagRig) { time.Sleep(2 * xsiintake.CertainWait) }
	for name, c := range map[string]struct {
		steps []func(*lagRig)
		want  string
	}{
		"the answer is in the gap":        {[]func(*lagRig){gap, pause, answer, repair}, "1000 1001"},
		"the gap is found in the wait":    {[]func(*lagRig){answer, gap, repair}, "1000 1001"},
		"the gap is found after the wait": {[]func(*lagRig){answer, pause, gap, repair}, "1000 1001"},
		"the answer follows the repair":   {[]func(*lagRig){gap, repair, answer}, "1000 1001"},
		"the gap was long before":         {[]func(*lagRig){gap, repair, pause, answer}, "1001"},
		"a snapshot has shown no hole":    {[]func(*lagRig){answer, pause, repair, gap, repair}, "1001"},
	} {
		t.Run(name, func(t *testing.T) {
			withLagRig(t, func(r *lagRig) {
				r.receive(internalCall[0])
				for _, step := range c.steps {
					step(r)
				}
				pause(r)
				r.want(r.gaps(), c.want)
			})
		})
	}
}

// The recordings have each call's events in time, so no wait may change their facts.
func TestRecordingsWithoutLagKeepTheFactsOfLevel18(t *testing.T) {
	text, err := os.ReadFile("testdata/level18.sums")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		flow, want, _ := strings.Cut(strings.TrimSpace(line), " ")
		if flow == "supervisor-4@shared" { // level 18 maps the agent's event before its cause
			continue
		}
		if strings.HasSuffix(flow, "@shared") && digest(t, flow, fsm.MaxLevel) != want {
			t.Errorf("%s has other facts than at level 18", flow)
		}
	}
}
