package operator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/access"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/api/apipb"
)

// judgement is what a node makes of all members' answers.
type judgement struct{ *apipb.StatusResponse }

// farBehind is more entries than a member that keeps up is ever behind.
const farBehind = survival.FarBehind

// judge finds what needs a person; ok means that nothing was found. A further source of
// findings about the cluster is one more function here; what a node knows of itself is in
// Options.Findings.
func (s *Service) judge(r *apipb.StatusResponse) {
	j := &judgement{r}
	r.Health = OK
	if r.Leader == "" && s.o.DataRejected != nil && s.o.DataRejected() && j.excluded(s.o) {
		r.Health = leaderless
		return
	}
	if r.Applied.ClusterId == "" {
		defer func() { r.Health = leaderless }()
		if j.unloaded(s.o) {
			return
		}
	}
	all := r.Members
	r.Members = slices.DeleteFunc(slices.Clone(all), (*apipb.Member).GetEdge) // the cluster's health is theirs alone
	defer func() { r.Members = all }()
	for _, m := range all {
		if m.Edge {
			j.edge(m, s.o.Replica.View())
		}
	}
	for _, look := range []func(){j.members, j.settings, j.switches, j.links, j.spares, j.assumptions, func() { j.tokens(s.o.Replica, s.o.Secrets) }, func() { j.plan(s.o.Replica.View()) }, func() { j.sites(s.o.Replica.View()) }, func() { j.limits(s.o.Replica.View()) }} {
		look()
	}
	j.groups(s.o.Replica.View())
	j.records(s.o.Replica.View(), r.Applied.NowMs)
	j.preferredSite(s.o.Replica.View(), s.o.PreferredSite)
	j.servers()
	j.pauses(s.o.Replica.View(), s.o.Replica.NowMS())
	if r.Leader == "" {
		j.say("", NoLeader.Finding(Unhealthy, "", "start the nodes that are down, or restore the network between them", "no leader: changes are blocked until a quorum of voters is up"))
		r.Health = leaderless
	}
	rank := []string{Unhealthy, Degraded, OK} // first what somebody is to do now
	slices.SortStableFunc(j.Findings, func(a, b *apipb.Finding) int {
		return cmp.Compare(slices.Index(rank, a.Health), slices.Index(rank, b.Health))
	})
}

// sites are those whose phones and agents can't be reached.
func (j *judgement) sites(v *fsm.State) {
	for _, i := range sitesOf(v, false) {
		if i.CutOff && i.OutOfService > 0 {
			j.say("", SiteCutOff.Finding(Degraded, i.Name, "start the site's nodes or restore the network to them; see linkctl sites",
				"site %s is partitioned: %d of its DNs are out of service", i.Name, i.OutOfService))
		}
	}
}

// preferredSite reports a preferred_site that no node is at, once every member has registered its site.
func (j *judgement) preferredSite(v *fsm.State, site string) {
	if site == "" {
		return
	}
	for _, m := range j.Members {
		if _, known := v.Node(m.Id); !known || v.SiteOfNode(m.Id) == site {
			return
		}
	}
	j.say("", SiteUnknown.Finding(OK, site, "correct preferred_site in the cluster block; linkctl sites lists the sites",
		"preferred_site is %s, but no node is at that site", site))
}

// limits are those that keep clients out.
func (j *judgement) limits(v *fsm.State) {
	const more = "raise %s in the limits block: linkctl export FILE, edit it, then linkctl apply FILE"
	sessions := uint32(0)
	for range v.Sessions() {
		sessions++
	}
	if most := v.Settings().Sessions; sessions >= most {
		j.say("", LimitReached.Finding(Degraded, "sessions", fmt.Sprintf(more, "sessions"), "the limit of %d sessions is reached: further clients are refused", most))
	}
	most, all := v.MaxMonitors(), make(map[string]uint32) // by client
	for s := range v.Sessions() {
		client, _, _ := strings.Cut(s.Switch+" "+s.Identity, fsm.Seat)
		has, before := v.MonitorsOf(s.Id), all[client]
		all[client] += has
		if together := fsm.SessionsFull * most; has >= most || before < together && all[client] >= together {
			j.say("", LimitReached.Finding(Degraded, s.Name, fmt.Sprintf(more, "monitors_per_session"), "client %s has reached its limit of %d monitors: further monitors are refused", s.Name, all[client]))
		}
	}
}

// say adds a finding; node is whom its text goes on from.
func (j *judgement) say(node string, f *apipb.Finding) {
	f.Node, f.Text = cmp.Or(node, f.Node), strings.TrimSpace(node+" "+f.Text)
	j.Findings = append(j.Findings, f)
	health := &j.Health
	if f.Edge {
		health = &j.EdgeHealth
	}
	if f.Health == Unhealthy || *health == OK || *health == "" {
		*health = f.Health
	}
}

// excluded reports why the cluster has rejected this node's data, if the node knows. Its members are
// outdated then: the advice to start them could cause a split brain after a recovery.
func (j *judgement) excluded(o Options) bool {
	for _, f := range o.Findings() {
		if f.Name == kinds[NodeOutside].name {
			j.say(o.NodeID, NodeOutside.Finding(Unhealthy, o.NodeID, f.Todo, "%s", f.Text))
		}
	}
	return len(j.Findings) > 0
}

// unloaded explains why this node has no state, and reports whether that is all there is to say. A
// restarted node may have none before a leader commits: without a leader, that is a quorum loss.
func (j *judgement) unloaded(o Options) bool {
	formed, all := o.Formed != nil && o.Formed(), j.Members
	if o.Findings != nil && !slices.ContainsFunc(all, func(m *apipb.Member) bool { return m.Id == o.NodeID }) { // a new spare or edge
		all = append(slices.Clone(all), &apipb.Member{Id: o.NodeID, Findings: o.Findings()})
	}
	find := func(k Kind) *apipb.Finding {
		for _, m := range all {
			if i := slices.IndexFunc(m.Findings, func(f *apipb.Finding) bool { return f.Name == kinds[k].name }); i >= 0 {
				return k.Finding(Unhealthy, m.Id, m.Findings[i].Todo, "%s", m.Findings[i].Text)
			}
		}
		return nil
	}
	voters, lost := j.voters()
	switch outside, joining := find(NodeOutside), find(NotFormed); {
	case formed && joining != nil:
		j.say(joining.Object, joining)
	case formed && j.Leader == "" && (outside == nil || 2*lost >= voters):
		j.say(o.NodeID, NodeNotReady.Finding(Degraded, o.NodeID, "", "has the cluster's data, and loads it once a quorum of voters is up"))
		return false
	case outside != nil:
		j.say(outside.Object, outside)
	case formed:
		j.say(o.NodeID, NodeNotReady.Finding(Degraded, o.NodeID, "", "is loading the cluster's state"))
	default:
		j.unformed()
	}
	return true
}

// voters counts the voters, and those of them that are unreachable.
func (j *judgement) voters() (all, lost int) {
	for _, m := range j.Members {
		if m.Voter {
			all++
		}
		if m.Voter && m.Error != "" {
			lost++
		}
	}
	return all, lost
}

// unformed says whom a new cluster waits for.
func (j *judgement) unformed() {
	for _, m := range j.Members {
		for _, u := range m.Unreached {
			j.say(u.Id, NotFormed.Finding(Unhealthy, u.Id, remedy(u.Error, "check that linkd is running there with that node.id, and that every node's configuration file lists the same peers"),
				"is missing: the cluster forms once every peer is up, and %s cannot reach it at %s%s", m.Id, u.Address, because(u.Error)))
		}
	}
	for _, m := range j.Members {
		for _, f := range m.Findings {
			if len(j.Findings) == 0 && f.Name == kinds[NotFormed].name {
				j.say(m.Id, NotFormed.Finding(Unhealthy, m.Id, f.Todo, "%s", f.Text))
			}
		}
	}
	if len(j.Findings) == 0 {
		j.say("", NotFormed.Finding(Unhealthy, "", "", "the cluster is being formed"))
	}
}

func (j *judgement) members() {
	doubted := false
	for _, m := range j.Members {
		if text := j.contact(m); text != "" {
			j.say(m.Id, NodeUnreachable.Finding(Degraded, m.Id, remedy(text, "check that linkd is running there, and that the nodes can reach each other's Raft and API ports"), "%s", text))
		}
		for _, f := range m.Findings {
			j.say(m.Id, &apipb.Finding{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo, Edge: f.Edge})
			doubted = doubted || f.Name == kinds[StatesDiffer].name
		}
		switch lag := time.Duration(m.LagMs) * time.Millisecond; {
		case m.Error != "":
		case m.Behind >= farBehind:
			j.say(m.Id, NodeBehind.Finding(Degraded, m.Id, "linkctl members shows whether it is catching up", "is %d entries behind", m.Behind))
		case lag >= survival.MaxLag && j.contact(m) == "":
			j.say(m.Id, NodeBehind.Finding(Degraded, m.Id, "linkctl members shows whether it is catching up; if not, check its disk and the MTU of the line to it",
				"responds, but is %s behind in storing the Raft log", lag.Truncate(time.Second)))
		}
	}
	if voters, lost := j.voters(); lost*2 >= voters && voters > 0 {
		j.say("", NoMajority.Finding(Unhealthy, "", "start them; only if their data is permanently lost, see docs/guides/backup-restore.md", "%d of %d voters are unreachable: quorum may be lost", lost, voters))
	}
	if differ := j.diverged(); differ != "" && !doubted {
		j.say("", StatesDiffer.Finding(Unhealthy, "", "", "state hash mismatch: %s", differ))
	}
}

// settings reports those that must be equal on all nodes, and differ.
func (j *judgement) settings() {
	for _, s := range []struct {
		name, harm string
		of         func(*apipb.Member) string
	}{
		{"timing", "a node with shorter timeouts can depose a healthy leader", (*apipb.Member).GetTiming},
		{"placement", "leader placement depends on which node leads", (*apipb.Member).GetPlacement},
		{"preferred_site", "leadership can move back and forth", (*apipb.Member).GetPreferredSite},
	} {
		var each []string
		values := make(map[string]bool)
		for _, m := range j.Members {
			if m.Timing != "" { // it responded, and its release reports the settings
				each, values[s.of(m)] = append(each, fmt.Sprintf("%s has %q", m.Id, s.of(m))), true
			}
		}
		if s.name == "timing" && values["standard"] {
			delete(values, "metro") // they have the same lease
		}
		if len(values) > 1 {
			j.say("", SettingsDiffer.Finding(Degraded, s.name, "set the same "+s.name+" in every node's file, and restart the changed nodes one at a time",
				"%s differs between nodes (%s): %s", s.name, strings.Join(each, ", "), s.harm))
		}
	}
}

// contact says what is wrong between a member and the others, in one line: what it
// says itself, and which of those that follow the leader can't reach it.
func (j *judgement) contact(m *apipb.Member) string {
	var parts []string
	switch {
	case m.Error != "":
		parts = append(parts, "is unreachable: "+m.Error)
	case j.Leader == "" || m.Leader == j.Leader || m.Term == 0: // an older release says neither
	case m.Leader == "":
		parts = append(parts, "has no contact with a leader")
	default:
		parts = append(parts, "follows "+m.Leader+", not "+j.Leader)
	}
	var from []string
	var why *apipb.Unreached
	for _, o := range j.Members {
		if o.Leader != j.Leader {
			continue
		}
		for _, u := range o.Unreached {
			if u.Id == m.Id {
				from, why = append(from, o.Id), u
			}
		}
	}
	if len(from) > 0 {
		if len(parts) == 0 {
			parts = append(parts, "responds")
		}
		text := fmt.Sprintf("%s cannot reach it at %s", enumerate(from), why.Address)
		if why.Error != m.Error {
			text += because(why.Error)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// enumerate joins names as in "n1, n2 and n3".
func enumerate(names []string) string {
	if last := len(names) - 1; last > 1 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, " and ")
}

// remedy is what helps if two nodes don't understand each other, or otherwise.
func remedy(why, otherwise string) string {
	if strings.Contains(why, "secret") {
		return "compare the nodes' secrets, for example with sha256sum on the secret files"
	}
	return otherwise
}

// diverged names two members whose states differ. Equal logs give equal hashes after the
// same entries, so it is also a difference if one member has applied an entry after which
// only the other took a hash.
func (j *judgement) diverged() string {
	for _, a := range j.Members {
		for _, b := range j.Members {
			switch {
			case a.Hash == "" || b.Hash == "" || a.Version != b.Version:
			case a.HashIndex == b.HashIndex && a.Hash != b.Hash:
				return fmt.Sprintf("%s and %s after entry %d", a.Id, b.Id, a.HashIndex)
			case a.HashIndex < b.HashIndex && b.HashIndex <= a.Applied:
				return fmt.Sprintf("%s and %s have no common checkpoint (entries %d and %d)", a.Id, b.Id, a.HashIndex, b.HashIndex)
			}
		}
	}
	return ""
}

func (j *judgement) switches() {
	for _, s := range j.Switches {
		status := s.Status
		if status == "" {
			status = "without a status"
		}
		switch s.Status { // ECMA-269's system status
		case "normal":
		case "initializing", "enabled", "messagesLost", "overloadImminent", "overloadReached", "overloadRelieved":
			j.say("", SwitchImpaired.Finding(Degraded, s.Name, "linkctl links", "switch %s is %s%s", s.Name, status, because(s.Reason)))
		default:
			j.say("", SwitchOutOfService.Finding(Unhealthy, s.Name, j.backToLinks(s.Name), "switch %s is out of service (system status: %s)%s", s.Name, status, because(s.Reason)))
		}
		if i := slices.IndexFunc(j.Links, func(l *apipb.LinkInfo) bool { return l.Switch == s.Name && leadsElsewhere(l) }); i >= 0 {
			j.say("", ServersDiffer.Finding(Degraded, s.Name, "if the servers are one PBX, set separate_servers = true (docs/guides/redundant-pbx.md); otherwise configure each as its own switch",
				"switch %s has %s; a link change between them clears all calls", s.Name, j.Links[i].LastError))
		}
		if len(s.Unheard) > 0 {
			j.say("", DevicesUnheard.Finding(Degraded, s.Name, "linkctl dn show "+s.Unheard[0], "switch %s does not report on %s: the state of calls there is unknown", s.Name, strings.Join(s.Unheard, ", ")))
		} else if i := slices.IndexFunc(j.Links, func(l *apipb.LinkInfo) bool {
			return l.Switch == s.Name && l.State == "active" && l.LastError != "" && !leadsElsewhere(l)
		}); i >= 0 {
			j.say("", DevicesUnheard.Finding(Degraded, s.Name, "linkctl links restart "+j.Links[i].Name, "switch %s does not report all events%s", s.Name, because(j.Links[i].LastError)))
		}
	}
}

func leadsElsewhere(l *apipb.LinkInfo) bool {
	return strings.HasPrefix(l.LastError, driver.DifferentServers)
}

// backToLinks is what helps a switch that nobody drives.
func (j *judgement) backToLinks(sw string) string {
	todo := "linkctl links"
	for _, l := range j.Links {
		if l.Switch == sw && l.State != "disabled" {
			return "linkctl links"
		} else if l.Switch == sw {
			todo = "linkctl links enable " + l.Name
		}
	}
	return todo
}

// open tells that a link works; on nodes that don't need it, it is idle.
func open(l *apipb.LinkInfo) bool {
	return slices.Contains([]string{"active", "spare", "standby", "draining"}, l.State)
}

func (j *judgement) links() {
	// A link has not failed before its first attempt ends. A drained node, such as a witness, needs
	// no path to the switch.
	links := slices.DeleteFunc(slices.Clone(j.Links), func(l *apipb.LinkInfo) bool {
		return l.State == "connecting" && l.LastError == "" ||
			slices.ContainsFunc(j.Members, func(m *apipb.Member) bool { return m.Id == l.Node && m.State == "drained" })
	})
	links = slices.DeleteFunc(links, func(l *apipb.LinkInfo) bool { return j.isLostServer(l.Name) }) // it has its own finding
	for i, l := range links {
		if l.SilentMs > 0 {
			f := LinkSilent.Finding(Degraded, l.Name, "linkctl links", "link %s of switch %s on %s is silent: no response for %s", l.Name, l.Switch, l.Node, (time.Duration(l.SilentMs) * time.Millisecond).Truncate(100*time.Millisecond))
			f.Node = l.Node
			j.say("", f)
		}
		same := func(o *apipb.LinkInfo) bool {
			return o.Name == l.Name && o.State == l.State && o.LastError == l.LastError
		}
		if open(l) || l.State == "idle" || l.State == "disabled" || l.State == "unreachable node" /* said of the member */ || slices.IndexFunc(links, same) != i {
			continue
		}
		var nodes, retries []string
		for _, o := range links[i:] {
			if same(o) {
				nodes = append(nodes, o.Node)
				retries = append(retries, "linkctl links restart --node "+o.Node+" "+l.Name)
			}
		}
		state := l.State
		if state == "" {
			state = "in an unknown state"
		}
		f := LinkLost.Finding(Degraded, l.Name, "correct the cause, then retry at once: "+strings.Join(retries, "; "), "link %s of switch %s on %s is %s%s", l.Name, l.Switch, enumerate(nodes), state, because(l.LastError))
		if len(nodes) == 1 {
			f.Node = l.Node
		}
		j.say("", f)
	}
}

// spares finds switches that are to have more than one link, and have one at most.
func (j *judgement) spares() {
	const idle, lost, works = 0, 1, 2 // on any node, the highest counts: one that nobody tried may work
	for _, s := range j.Switches {
		if len(s.Servers) > 0 { // no server is another's spare
			continue
		}
		links := make(map[string]int)
		for _, l := range j.Links {
			if l.Switch != s.Name || l.State == "disabled" {
				continue
			}
			state := lost
			if open(l) {
				state = works
			} else if l.State == "idle" || l.State == "unreachable node" {
				state = idle
			}
			links[l.Name] = max(links[l.Name], state)
		}
		left := 0
		for _, state := range links {
			if state != lost {
				left++
			}
		}
		if len(links) > 1 && left < 2 {
			j.say("", NoSpareLink.Finding(Degraded, s.Name, "linkctl links", "%d of %d links of switch %s are working: no spare is left", left, len(links), s.Name))
		}
	}
}

// tokens finds those in the last tenth of their time, but 30 days before their end at most.
func (j *judgement) tokens(r Replica, secrets access.Secrets) {
	now := r.View().WallMS(r.NowMS())
	for t := range r.View().Tokens() {
		if left := t.EndsMs - now; fsm.Counts(t, now) && !secrets.Rotated(t) && left < min((t.EndsMs-max(t.MadeMs, t.RenewedMs))/10, (30*24*time.Hour).Milliseconds()) {
			j.say("", TokenEnds.Finding(Degraded, t.Name, renewal(t), "token %s expires on %s", t.Name, time.UnixMilli(t.EndsMs).UTC().Format(time.DateOnly)))
		}
	}
}

// plan says that a change of the configuration isn't finished.
func (j *judgement) plan(v *fsm.State) {
	if p, ok := v.Plan(); ok && p.Steps > 0 {
		left := 0
		for range v.Steps() {
			left++
		}
		j.say("", ChangeGoesOn.Finding(OK, "", "linkctl apply --dry-run shows the remaining changes", "a configuration change is in progress: %d of %d steps remain", left, p.Steps))
	}
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}
