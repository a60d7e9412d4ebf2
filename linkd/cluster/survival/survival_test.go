package survival

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// threeSites has n1 lead on link a, with a spare on b. n2 stands by on a, and n3 on b.
func threeSites() *Layout {
	return &Layout{
		Leader: "n1",
		Nodes: []Node{
			{ID: "n1", Site: "east", Voter: true, Up: true},
			{ID: "n2", Site: "west", Voter: true, Up: true},
			{ID: "n3", Site: "north", Voter: true, Up: true},
		},
		Switches: []Switch{{
			Name: "pbx", Devices: 40,
			Links:    []Link{{"a", "east", 2}, {"b", "west", 1}},
			Active:   Connection{Node: "n1", Link: "a"},
			Standbys: []Connection{{Node: "n1", Link: "b"}, {Node: "n2", Link: "a"}, {Node: "n3", Link: "b"}},
		}},
	}
}

func forgetLinkSites(sw *Switch) {
	for i := range sw.Links {
		sw.Links[i].Site = ""
	}
}

func notSurvived(l *Layout) string {
	var names []string
	for _, o := range l.Assess() {
		if !o.Survived() {
			names = append(names, o.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestAssess(t *testing.T) {
	const promise = "Survives the loss of any node, link or site without losing events."
	for name, test := range map[string]struct {
		change         func(*Layout, *Switch)
		lost, sentence string
	}{
		"healthy":             {func(*Layout, *Switch) {}, "", promise},
		"links without sites": {func(_ *Layout, sw *Switch) { forgetLinkSites(sw) }, "", promise},
		"all followers on the active link": {
			func(_ *Layout, sw *Switch) { sw.Standbys[2].Link = "a" },
			"east", "The loss of site east would lose events of 40 devices on switch pbx: check link b in linkctl links.",
		},
		"incomplete standby": {
			func(_ *Layout, sw *Switch) { sw.Standbys[2].Uncovered = 1 },
			"east", "of 1 device on switch pbx: wait for the standby of n3 on link b",
		},
		"successor without a password": {
			func(l *Layout, _ *Switch) { l.Nodes[2].NoLogin = []string{"pbx"} },
			"n1 east", "The loss of node n1 would let n3 lead without a working password: run linkd edit --set-password pbx on n3.",
		},
		"witness without a password": {func(l *Layout, _ *Switch) { l.Nodes[1].Drained, l.Nodes[1].NoLogin = true, []string{"pbx"} }, "", promise},
		"witness":                    {func(l *Layout, _ *Switch) { l.Nodes[1].Drained = true }, "", promise},
		"witness, links without sites": {
			func(l *Layout, sw *Switch) {
				l.Nodes[1].Drained = true
				forgetLinkSites(sw)
			},
			"east", "if that site has link b: set site in each link block.",
		},
		"both followers drained": {
			func(l *Layout, _ *Switch) { l.Nodes[1].Drained, l.Nodes[2].Drained = true, true },
			"n1 east", "undrain another node",
		},
		"follower down": {
			func(l *Layout, _ *Switch) { l.Nodes[2].Up = false },
			"n1 n2 east west", "The loss of node n1 would leave no quorum: bring back n3.",
		},
		"slow follower": {
			func(l *Layout, _ *Switch) { l.Nodes[2].SlowDisk = true },
			"", "site without losing events, but the loss of node n1 would delay them, because n3 has a slow disk.",
		},
		"slow follower beside BroadWorks": {
			func(l *Layout, sw *Switch) { l.Nodes[2].SlowDisk, sw.Recovery = true, FromSwitch },
			"", "would delay them, perhaps beyond BroadWorks' redelivery time, because n3 has a slow disk.",
		},
		"lagging follower": {
			func(l *Layout, _ *Switch) { l.Nodes[1].Lag = lateLag },
			"", "but the loss of node n1 would delay them, because n2 is behind with the Raft log.",
		},
		"follower far behind": {func(l *Layout, _ *Switch) { l.Nodes[1].Behind = FarBehind }, "", "because n2 is behind"},
		"slow follower that no loss needs": {
			func(l *Layout, _ *Switch) {
				l.Nodes[1].SlowDisk = true
				l.Nodes = append(l.Nodes, Node{ID: "n4", Site: "south", Voter: true, Up: true}, Node{ID: "n5", Site: "cloud", Voter: true, Up: true})
			},
			"", promise,
		},
		"follower that stores nothing": {
			func(l *Layout, _ *Switch) { l.Nodes[1].Lag = MaxLag },
			"n1 n3 east north", "The loss of node n1 would leave no quorum: find out why the Raft log does not advance on n2.",
		},
		"the only covering follower stores nothing": {
			func(l *Layout, _ *Switch) {
				l.Nodes[2].Lag = MaxLag
				l.Nodes = append(l.Nodes, Node{ID: "n4", Site: "south", Voter: true, Up: true}, Node{ID: "n5", Site: "cloud", Voter: true, Up: true})
			},
			"east", "on switch pbx: find out why the Raft log does not advance on n3.",
		},
		"no quorum": {
			func(l *Layout, _ *Switch) { l.Nodes[1].Up, l.Nodes[2].Up = false, false },
			"n1 n2 n3 a b east north west", "The cluster has no quorum: bring back n2 and n3.",
		},
		"followers partitioned from each other": {
			func(l *Layout, _ *Switch) {
				l.Nodes[1].Unreached, l.Nodes[2].Unreached = []string{"n3"}, []string{"n2"}
			},
			"n1 east", "restore the network between the nodes",
		},
		"two sites": {func(l *Layout, _ *Switch) { l.Nodes[2].Site = "west" }, "west", "spread the voters over three sites"},
		"one node":  {func(l *Layout, _ *Switch) { l.Nodes = l.Nodes[:1] }, "n1 east", "run three voting nodes"},
		"one link": {
			func(_ *Layout, sw *Switch) { sw.Links, sw.Standbys = []Link{{Name: "a"}}, sw.Standbys[1:2] },
			"a", "Survives the loss of any node or site without losing events, but the loss of link a",
		},
		"both links at one site": {func(_ *Layout, sw *Switch) { sw.Links[1].Site = "east" }, "east", "add a link at another site"},
		"warm, before any client": {
			func(_ *Layout, sw *Switch) { sw.Recovery, sw.Devices = NoRecovery, 0 },
			"n1 a east", `The loss of node n1 would lose events on switch pbx: set standby = "hot"`,
		},
		"island": {
			func(_ *Layout, sw *Switch) {
				sw.Island, sw.Active.Via, sw.Standbys[0].Via = "n3", "n3", "n3"
				sw.Standbys = slices.Delete(sw.Standbys, 1, 2)
			},
			"n3 north", "remove the setting island",
		},
		"BroadWorks": {
			func(_ *Layout, sw *Switch) { sw.Recovery, sw.Standbys[2].Link = FromSwitch, "a" },
			"", "node, link or site without losing events (except that a lost path to BroadWorks can cause a gap).",
		},
		"two switches need different leaders": {
			func(l *Layout, _ *Switch) {
				l.Switches = append(l.Switches, Switch{
					Name: "small", Devices: 5, Links: []Link{{"c", "east", 2}, {"d", "west", 1}},
					Active: Connection{Node: "n1", Link: "c"}, Standbys: []Connection{{Node: "n2", Link: "d"}, {Node: "n3", Link: "c"}},
				})
			},
			"east", "of 5 devices on switch small",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := threeSites()
			test.change(l, &l.Switches[0])
			if got := notSurvived(l); got != test.lost {
				t.Errorf("the losses that are not survived are %q, want %q", got, test.lost)
			}
			if got := l.Sentence(l.Assess()); !strings.Contains(got, test.sentence) {
				t.Errorf("the sentence is %q, want it to contain %q", got, test.sentence)
			}
		})
	}
}

func TestSuccessors(t *testing.T) {
	for name, test := range map[string]struct {
		change    func(*Layout, *Switch)
		want      []string
		uncovered int
	}{
		"the active link first": {func(_ *Layout, sw *Switch) { sw.Active.Link = "b" }, []string{"n3", "n2"}, 0},
		"the better coverage":   {func(_ *Layout, sw *Switch) { sw.Standbys[1].Uncovered, sw.Standbys[2].Uncovered = 9, 4 }, []string{"n3"}, 4},
		"a slow disk last":      {func(l *Layout, _ *Switch) { l.Nodes[1].SlowDisk = true }, []string{"n3", "n2"}, 0},
		"no drained node":       {func(l *Layout, _ *Switch) { l.Nodes[1].Drained = true }, []string{"n3"}, 0},
		"no standby yet":        {func(_ *Layout, sw *Switch) { sw.Standbys = nil }, []string{"n2", "n3"}, 40},
		"no standby ever":       {func(_ *Layout, sw *Switch) { sw.Standbys, sw.Recovery = nil, NoRecovery }, []string{"n2", "n3"}, 0},
		"switch down":           {func(_ *Layout, sw *Switch) { sw.Standbys, sw.Active = nil, Connection{} }, []string{"n2", "n3"}, 0},
	} {
		l := threeSites()
		test.change(l, &l.Switches[0])
		if got, uncovered := l.Successors(); !slices.Equal(got, test.want) || uncovered != test.uncovered {
			t.Errorf("%s: the successors are %v with %d devices uncovered, want %v with %d", name, got, uncovered, test.want, test.uncovered)
		}
	}
}

// unplanned is threeSites without the followers' standbys.
func unplanned() *Layout {
	l := threeSites()
	l.Switches[0].Standbys = l.Switches[0].Standbys[:1]
	return l
}

func TestSpread(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*Layout, *Switch)
		present Plan
		failing []Connection
		want    string // the links of n2 and n3
	}{
		"the follower at the link's site": {want: "b a"},
		"links without sites":             {change: func(_ *Layout, sw *Switch) { forgetLinkSites(sw) }, want: "a b"},
		"nodes at one site": {change: func(l *Layout, sw *Switch) {
			l.Nodes[1].Site, l.Nodes[2].Site = "east", "east"
			forgetLinkSites(sw)
		}, want: "a b"},
		"a good plan stays":          {present: Plan{{"pbx", "n2"}: "a", {"pbx", "n3"}: "b"}, want: "a b"},
		"one returns to the active":  {present: Plan{{"pbx", "n2"}: "b", {"pbx", "n3"}: "b"}, want: "b a"},
		"a witness does not count":   {change: func(l *Layout, _ *Switch) { l.Nodes[1].Drained = true }, want: "a b"},
		"a restart moves no standby": {change: func(l *Layout, _ *Switch) { l.Nodes[2].Up = false }, present: Plan{{"pbx", "n2"}: "a"}, want: "a b"},
		"one cannot reach the link":  {present: Plan{{"pbx", "n2"}: "b", {"pbx", "n3"}: "a"}, failing: []Connection{{Node: "n2", Link: "b"}}, want: "a b"},
		"a dead link is retried":     {failing: []Connection{{Node: "n2", Link: "b"}, {Node: "n3", Link: "b"}}, want: "b a"},
		"equal links":                {change: func(_ *Layout, sw *Switch) { sw.Links[1].Priority = 2 }, want: "ab ab"},
		"warm":                       {change: func(_ *Layout, sw *Switch) { sw.Recovery = NoRecovery }, want: "a a"},
	} {
		l := unplanned()
		sw := &l.Switches[0]
		if test.change != nil {
			test.change(l, sw)
		}
		plan := l.Spread(test.present, test.failing)
		if got := strings.Join(sw.StandbyLinks(plan, "n2"), "") + " " + strings.Join(sw.StandbyLinks(plan, "n3"), ""); got != test.want {
			t.Errorf("%s: the followers stand by on %q, want %q", name, got, test.want)
		}
		if diff := cmp.Diff(plan, l.Spread(plan, test.failing)); diff != "" {
			t.Errorf("%s: the plan is not stable:\n%s", name, diff)
		}
	}
}

// One node leads all switches, so it needs the surviving standby of each. The test tries every site for
// each link of two switches, from every earlier plan.
func TestSpreadSurvivesEverySite(t *testing.T) {
	pairs := [][2]string{{"east", "west"}, {"east", "north"}, {"west", "east"}, {"west", "north"}, {"north", "east"}, {"north", "west"}}
	for combination := range len(pairs) * len(pairs) * 16 {
		first, second, earlier := pairs[combination%6], pairs[combination/6%6], combination/36
		l := unplanned()
		l.Switches[0].Links = []Link{{"a", first[0], 2}, {"b", first[1], 1}}
		l.Switches = append(l.Switches, Switch{
			Name: "other", Links: []Link{{"c", second[0], 2}, {"d", second[1], 1}},
			Active: Connection{Node: "n1", Link: "c"}, Standbys: []Connection{{Node: "n1", Link: "d"}},
		})
		present := make(Plan)
		for bit := range 4 {
			sw := l.Switches[bit/2]
			present[Slot{sw.Name, l.Nodes[1+bit%2].ID}] = sw.Links[earlier>>bit&1].Name
		}
		plan := l.Spread(present, nil)
		if lost := notSurvived(l.planned(plan, nil)); lost != "" {
			t.Fatalf("links at %v and %v, from %v: plan %v does not survive the loss of %s", first, second, present, plan, lost)
		}
	}
}
