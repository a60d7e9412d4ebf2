package sim

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// situationOf returns that of an episode in which n1 leads, and n2 is on the second link if there is one.
func situationOf(o Options, e Episode) *situation {
	o.Nodes = cmp.Or(o.Nodes, 3)
	return &situation{o: &o, e: e, links: o.usualLinks(), matureLinks: o.usualLinks()}
}

func TestEveryExceptionHasItsReason(t *testing.T) {
	names := make(map[string]bool)
	for _, x := range exceptions {
		if names[x.name] || x.reason.text == "" {
			t.Errorf("%s is listed twice, or has no reason", x.name)
		}
		names[x.name] = true
		if x.reason.page == "" {
			continue
		}
		page, err := os.ReadFile(filepath.Join("../../../docs/reference", x.reason.page))
		if err != nil || !strings.Contains(string(page), x.reason.text) {
			t.Errorf("%s: %s does not say %q (error: %v)", x.name, x.reason.page, x.reason.text, err)
		}
	}
}

func TestScheduleAndLayoutDecideThePromise(t *testing.T) {
	fault := func(k Kind, node, ms, variant int) Fault { return Fault{k, node, 0, ms, variant} }
	crash, transfer := fault(Crash, 0, 1000, 0), fault(Transfer, 1, 100, 0)
	twoLinks := Options{Traits: []Trait{TwoLinks}}
	xsps := Options{Protocol: BroadWorks, Traits: []Trait{TwoLinks, OwnSubscriptions, LeastHelpful}}
	for name, c := range map[string]struct {
		o    Options
		e    Episode
		want string // the exceptions that allow a loss
	}{
		"a crash":                         {Options{}, Episode{crash}, ""},
		"several faults of one node":      {Options{}, Episode{crash, fault(Wipe, 0, 100, 0), fault(Isolation, 0, 9000, 0), transfer}, ""},
		"two nodes of three":              {Options{}, Episode{crash, fault(Crash, 1, 100, 0)}, "no-quorum"},
		"two nodes of five":               {Options{Nodes: 5}, Episode{crash, fault(Crash, 1, 100, 0)}, ""},
		"a crash and two moves":           {Options{}, Episode{crash, transfer, transfer}, "every-standby-young"},
		"two moves after a crash":         {Options{}, Episode{crash, {Transfer, 1, 10, 100, 0}, {Transfer, 2, 20, 100, 0}}, ""},
		"a crash and a slow line":         {Options{}, Episode{crash, fault(Latency, 1, 100, 0)}, ""},
		"a crash and a voter's link":      {Options{}, Episode{crash, fault(SwitchCut, 1, 100, 0)}, ""},
		"no unharmed node":                {Options{}, Episode{crash, fault(SwitchCut, 1, 100, 0), fault(LinkReset, 2, 100, 0)}, "no-quorum"},
		"a link and then a crash":         {twoLinks, Episode{fault(LinkDrop, 0, 100, 0), crash}, ""},
		"a crash and then a link":         {twoLinks, Episode{crash, fault(LinkDrop, 0, 100, 0)}, "standbys-change-links"},
		"a link and its only substitute":  {twoLinks, Episode{fault(Crash, 1, 100, 0), fault(LinkDrop, 0, 100, 0)}, "every-standby-struck"},
		"a move between working XSPs":     {xsps, Episode{transfer}, ""},
		"a lost XSP and a move":           {xsps, Episode{fault(LinkMute, 0, 9000, 0), {Transfer, 1, 2000, 100, 0}}, "every-standby-young move-to-a-lost-channel"},
		"a site":                          {Options{Traits: []Trait{Sites}}, Episode{fault(SiteSilent, 0, 9000, 0)}, ""},
		"a crash in a pause":              {Options{}, Episode{fault(SwitchPause, 0, 29000, 0), crash}, ""},
		"an outage of 25 s":               {Options{}, Episode{fault(SwitchUnreachable, 0, 25000, 0)}, ""},
		"an outage that TCP makes longer": {Options{}, Episode{fault(SwitchUnreachable, 0, 26000, 0)}, "long-silence"},
		"a cold outage with requests":     {Options{Traits: []Trait{Cold}}, Episode{fault(SwitchUnreachable, 0, 18000, 0)}, ""},
		"a lost leader in an outage":      {Options{}, Episode{fault(SwitchUnreachable, 0, 1600, 0), fault(Isolation, 0, 4000, 0)}, ""},
		"the only link's site":            {Options{}, Episode{fault(SwitchSiteCut, 0, 25000, 0)}, ""},
		"that site for longer":            {Options{}, Episode{fault(SwitchSiteCut, 0, 45000, 0)}, "long-silence"},
		"a firewall":                      {Options{}, Episode{fault(SwitchFirewall, 0, 9000, 0)}, "forgotten-connections"},
		"a slow command and a standby":    {Options{Protocol: FreeSWITCH}, Episode{{SlowResponse, 0, 10, 100, 3}, fault(SwitchCut, 1, 100, 0)}, ""},
		"a slow command and no standby":   {Options{Protocol: FreeSWITCH}, Episode{fault(SlowResponse, 0, 100, 3), fault(SwitchCut, 1, 100, 0), fault(SwitchCut, 2, 100, 0)}, "slow-command-without-a-standby every-standby-young"},
		"a cold leader":                   {Options{Traits: []Trait{Cold}}, Episode{crash}, "no-hot-standby"},
		"a cold follower":                 {Options{Traits: []Trait{Cold}}, Episode{fault(Crash, 1, 100, 0)}, ""},
	} {
		var got []string
		for _, x := range lossExceptions {
			if situationOf(c.o, c.e).meets(x) {
				got = append(got, x.name)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: a loss is allowed by %q, want %q", name, got, c.want)
		}
	}
}

func TestExceptionReachesOnlyTheTimeOfItsCause(t *testing.T) {
	at := func(ms int) time.Time { return time.Unix(1000, 0).Add(milliseconds(ms)) }
	crash, laterDrop := Fault{Crash, 0, 0, 5000, 0}, Fault{LinkDrop, 0, 2000, 100, 0}
	oneClaim, twoClaims := []time.Time{at(100)}, []time.Time{at(100), at(2100)}
	during := func(c promise.Check, from, to int) promise.Deviation {
		return promise.Deviation{Check: c, Subject: voterIP(2), At: at(from), Lasts: milliseconds(to - from)}
	}
	for name, c := range map[string]struct {
		e         Episode
		claims    []time.Time
		deviation promise.Deviation
		want      bool
	}{
		"a loss in the second failover":   {Episode{crash, laterDrop}, twoClaims, during(promise.NoLoss, 2000, 2000), true},
		"a loss long after it":            {Episode{crash, laterDrop}, twoClaims, during(promise.NoLoss, 20000, 20000), false},
		"a loss in the only failover":     {Episode{crash, laterDrop}, oneClaim, during(promise.NoLoss, 0, 0), false},
		"a request pending at the crash":  {Episode{crash, laterDrop}, twoClaims, during(promise.OutcomeKnown, -10, 100), true},
		"a request between the faults":    {Episode{crash, laterDrop}, twoClaims, during(promise.OutcomeKnown, 50, 100), false},
		"a request at a follower's crash": {Episode{{Crash, 1, 0, 5000, 0}}, nil, during(promise.OutcomeKnown, -10, 100), false},
		"a caller in a failover":          {Episode{crash}, oneClaim, during(promise.Routed, -500, 100), true},
		"a caller after it":               {Episode{crash}, oneClaim, during(promise.Routed, 3000, 4000), false},
		"a caller without one":            {Episode{{Crash, 1, 0, 5000, 0}}, nil, during(promise.Routed, -500, 100), false},
	} {
		s := situationOf(Options{Protocol: XML, Traits: []Trait{TwoLinks}}, c.e)
		s.began, s.claims = at(0), c.claims
		for _, f := range c.e {
			s.struck = append(s.struck, strike{f, period{at(f.At), at(f.At + f.For)}})
		}
		if got := promise.NewTerms(promise.Needs{}, s.allowances()...).Excuses(c.deviation); got != c.want {
			t.Errorf("%s: excused is %t, want %t", name, got, c.want)
		}
	}
}

func TestStatusCanOnlyAddToThePromise(t *testing.T) {
	s := situationOf(Options{Traits: []Trait{Cold}}, Episode{{Crash, 0, 0, 100, 0}})
	if !s.mayLose() {
		t.Error("the crash of a leader with cold standby is under the promise")
	}
	s.statusPromised = true
	if s.mayLose() || slices.ContainsFunc(s.allowances(), func(a promise.Allowance) bool { return a.Check == promise.NoLoss }) {
		t.Error("a loss is allowed although status has promised to survive the fault")
	}
}

func TestSeedsDrawEveryLayoutAndMostlyTestThePromise(t *testing.T) {
	drawn := make(map[string]bool)
	promised, faults := 0, 0
	for seed := range uint64(400) {
		o := DrawLayout(seed, "")
		o.DrawEpisodes(2, o.Kinds())
		drawn[string(o.Protocol)] = true
		for _, trait := range layoutOf(o) {
			drawn[string(trait)] = true
		}
		for _, e := range o.Episodes {
			for _, f := range e {
				drawn[string(f.Kind)] = true
			}
			faults += len(e)
			if situationOf(o, e).isPromised() {
				promised += len(e)
			}
		}
	}
	for name := range strings.FieldsSeq("xml ber asterisk freeswitch broadworks own-subscriptions least-helpful servers witness island five-nodes cold warm blip packet-loss") {
		if !drawn[name] {
			t.Errorf("no seed has drawn %s", name)
		}
	}
	if !slices.ContainsFunc(VendorTraits(), func(v Trait) bool { return drawn[string(v)] }) {
		t.Error("no seed has drawn a profile")
	}
	if 3*promised < 2*faults {
		t.Errorf("%d of %d faults are under the promise, want two thirds", promised, faults)
	}
}

func TestOvertakenEventWaitsOnlyForALostQuorum(t *testing.T) {
	first, second := Fault{Pause, 1, 0, 3000, 0}, Fault{Pause, 2, 1000, 3000, 0}
	for wait, e := range map[time.Duration]Episode{0: {first}, 4 * time.Second: {first, second}} {
		s := situationOf(Options{}, e)
		s.lag = time.Second
		if got, want := s.overtakenFor(), s.lag+inFlight+wait; got != want {
			t.Errorf("%s: an event may be %s late, want %s", e, got, want)
		}
	}
}
