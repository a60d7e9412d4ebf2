package sim

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/internal/testkit/promise"
)

// situationOf returns that of an episode in which n1 leads, and n2 is on the second link if there is one.
func situationOf(o Options, e Episode) *situation {
	o.Nodes = cmp.Or(o.Nodes, 3)
	return &situation{plan: plan{o: &o, e: e, links: o.usualLinks(), matureLinks: o.usualLinks()}}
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
		page, err := os.ReadFile(filepath.Join("../../../../docs/reference", x.reason.page))
		if err != nil || !strings.Contains(string(page), x.reason.text) {
			t.Errorf("%s: %s does not say %q (error: %v)", x.name, x.reason.page, x.reason.text, err)
		}
	}
}

func TestScheduleAndLayoutDecideThePromise(t *testing.T) {
	fault := func(k Kind, node, ms, variant int) Fault { return Fault{k, node, 0, ms, variant} }
	crash, transfer := fault(Crash, 0, 1000, 0), fault(Transfer, 1, 100, 0)
	twoLinks := Options{Traits: []Trait{TwoLinks}}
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
		"a link and then a crash":         {twoLinks, Episode{fault(LinkDrop, 0, 100, 0), crash}, ""},
		"a crash and then a link":         {twoLinks, Episode{crash, fault(LinkDrop, 0, 100, 0)}, "standbys-change-links"},
		"a link and its only substitute":  {twoLinks, Episode{fault(Crash, 1, 100, 0), fault(LinkDrop, 0, 100, 0)}, "every-standby-struck"},
		"a site":                          {Options{Traits: []Trait{Sites}}, Episode{fault(SiteSilent, 0, 9000, 0)}, ""},
		"a crash in a pause":              {Options{}, Episode{fault(SwitchPause, 0, 29000, 0), crash}, ""},
		"an outage of 25 s":               {Options{}, Episode{fault(SwitchUnreachable, 0, 25000, 0)}, ""},
		"an outage that TCP makes longer": {Options{}, Episode{fault(SwitchUnreachable, 0, 26000, 0)}, "long-silence"},
		"a cold outage with requests":     {Options{Traits: []Trait{Cold}}, Episode{fault(SwitchUnreachable, 0, 18000, 0)}, ""},
		"a lost leader in an outage":      {Options{}, Episode{fault(SwitchUnreachable, 0, 1600, 0), fault(Isolation, 0, 4000, 0)}, ""},
		"the only link's site":            {Options{}, Episode{fault(SwitchSiteCut, 0, 25000, 0)}, ""},
		"that site for longer":            {Options{}, Episode{fault(SwitchSiteCut, 0, 45000, 0)}, "long-silence"},
		"a firewall":                      {Options{}, Episode{fault(SwitchFirewall, 0, 9000, 0)}, "forgotten-connections"},
		"a cold leader":                   {Options{Traits: []Trait{Cold}}, Episode{crash}, "no-hot-standby"},
		"a cold follower":                 {Options{Traits: []Trait{Cold}}, Episode{fault(Crash, 1, 100, 0)}, ""},
	} {
		var got []string
		for _, a := range situationOf(c.o, c.e).allowances() {
			if a.Check == promise.NoLoss {
				got = append(got, a.Exception)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: a loss is allowed by %q, want %q", name, got, c.want)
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
