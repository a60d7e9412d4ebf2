package ctl

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func (v *statusView) text(s *screen) {
	s.word("HEALTH", v.health()) // scripts read the first word
	s.linef("  %s", or(v.sentence(), v.leaderLine()))
	showFindings(s, v.Verdict)
	v.showTotals(s)
	s.gap()
	s.table("MEMBER SITE STATE VOTER BEHIND VERSION", each(v.Members, func(m *apipb.Member) []string {
		return []string{m.Id, m.Site, m.State, voterColumn(m), behindColumn(m), m.Version}
	}))
	switchesTable(s, v.Switches, v.applied.now)
	serversTable(s, v.Switches, v.applied.now)
	linksTable(s, v.Links)
	if v.showCounters && len(v.Counters) > 0 {
		s.gap()
		s.table("COUNTER VALUE", each(v.Counters, func(n *apipb.Counter) []string { return []string{n.Name, number(n.Value)} }))
	}
}

// sentence follows the first word. It is empty if the node cannot tell what the cluster would survive.
func (v *statusView) sentence() string { return or(v.Verdict.Cause, v.Survival.GetText()) }

func showFindings(s *screen, v *apipb.Verdict) {
	for _, p := range v.Problems {
		showFinding(s, "!", p.Finding)
		for _, effect := range p.Consequences {
			s.linef("  - %s", effect.Text)
		}
	}
	for _, f := range v.Notes {
		showFinding(s, "note:", f)
	}
	if len(v.Problems)+len(v.Notes) > 0 {
		s.gap()
	}
}

func showFinding(s *screen, mark string, f *apipb.Finding) {
	s.linef("%s %s", mark, f.GetText())
	if f.GetTodo() != "" {
		s.linef("  %s", f.Todo)
	}
}

func (v *statusView) leaderLine() string {
	leader := "no leader"
	if v.Leader != "" {
		leader = strings.TrimSpace("leader " + v.Leader + " " + v.LeaderAddress)
	}
	if v.applied.ClusterID == "" { // the node has not loaded a state
		return leader
	}
	return fmt.Sprintf("%s  term %d  cluster %s", leader, v.applied.Term, v.applied.ClusterID)
}

func (v *statusView) showTotals(s *screen) {
	if v.sentence() != "" { // otherwise it is the first line
		s.linef("%s", v.leaderLine())
	}
	leaderless := v.Health == "no_leader"
	if v.EdgeHealth != "" && !leaderless {
		s.linef("edges %s", v.EdgeHealth)
	}
	if n := v.Verdict.RecentGaps; n > 0 {
		s.linef("%s in the last 24 hours: see linkctl gaps", english.Plural(int(n), "gap"))
	}
	counts := fmt.Sprintf("calls %d  sessions %d  monitors %d  streams %d", v.Calls, v.Sessions, v.Monitors, v.Streams)
	if leaderless {
		counts += "  (old counts)"
	}
	s.linef("%s", counts)
	at, version := fmt.Sprint(v.applied.Index), v.Version
	if when := v.applied.Time.local(); when != "" {
		at += ", " + when + " " + v.applied.Time.zone()
	}
	if v.Leader != "" && v.applied.ClusterID != "" { // otherwise the node's level may be outdated
		version = versionInEffect(version, uint64(v.Level))
	}
	s.linef("reported by %s at Raft index %s; version %s", v.applied.Node, at, version)
}

// versionInEffect adds the cluster's version to a node's while an upgrade is unfinished. Version
// 0.N has feature level N.
func versionInEffect(version string, level uint64) string {
	var minor uint64
	if _, err := fmt.Sscanf(version, "0.%d.", &minor); err != nil || level == 0 || level >= minor {
		return version
	}
	return fmt.Sprintf("%s, running as 0.%d until every node is upgraded", version, level)
}

func switchesTable(s *screen, switches []*apipb.SwitchStatus, now when) {
	if len(switches) == 0 {
		return
	}
	s.gap()
	s.table("SWITCH STATUS LINK DEVICES MONITORED STANDBY COVERED UNVERIFIED CALLS SINCE", each(switches, func(w *apipb.SwitchStatus) []string {
		return []string{w.Name, w.Status, linksInUse(w), number(w.Devices), number(w.Monitored), w.Standby, number(w.Covered),
			unless0(w.Unverified), number(w.Calls), when(w.SinceMs).age(now)}
	}))
}

// linksTable has one row for each link, with its state on each node.
func linksTable(s *screen, reports []*apipb.LinkInfo) {
	if len(reports) == 0 {
		return
	}
	var links []*apipb.LinkInfo
	states := make(map[string][]string)
	for _, l := range reports {
		if states[l.Name] == nil {
			links = append(links, l)
		}
		states[l.Name] = append(states[l.Name], l.Node+" "+strings.TrimSuffix(l.State, " node"))
	}
	s.gap()
	s.table("LINK SWITCH CONNECTIONS", each(links, func(l *apipb.LinkInfo) []string {
		return []string{l.Name, l.Switch, strings.Join(states[l.Name], ", ")}
	}))
}
