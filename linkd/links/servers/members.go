package servers

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// reviewEvery is how often the members are compared with the state while no connection changes.
const reviewEvery = 250 * time.Millisecond

var errNotCompared = errors.New("cannot determine whether another link leads to the same server")

// member is one connection to a server. Conn.mu guards the fields after read.
type member struct {
	Connection
	link string
	// read is true once the connection's events are committed.
	read atomic.Bool

	// compared is true once sameServer has all older members.
	compared bool
	// sameServer has the members that lead to the same server.
	sameServer []*member
	// waiting has the requests that came before read, in their order.
	waiting []func()
	// withheld has the attempts whose outcomes are combined with other servers', by intent.
	withheld map[uint64]*attempt
}

// continues reports whether no event is missing between the Raft log and this connection.
func (m *member) continues() bool { return m.read.Load() || m.Overlapped() }

// await returns the result of an operation, or false if the connection ends first.
func (m *member) await(start func(done func(ok bool))) bool {
	result := make(chan bool, 1)
	start(func(ok bool) { result <- ok })
	select {
	case ok := <-result:
		return ok && m.Err() == nil
	case <-m.Done():
		return false
	}
}

// fence waits for the events that the server has sent so far.
func (m *member) fence() bool {
	return m.await(func(done func(bool)) { m.RequestStatus(func() { done(true) }) })
}

// all returns the live members by descending priority, and then by name.
func (c *Conn) all() []*member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ranked()
}

// ranked is all for a caller that holds mu.
func (c *Conn) ranked() []*member {
	v := c.o.View()
	list := slices.SortedFunc(maps.Values(c.members), func(a, b *member) int {
		x, _ := v.Link(a.link)
		y, _ := v.Link(b.link)
		return cmp.Or(cmp.Compare(y.GetPriority(), x.GetPriority()), cmp.Compare(a.link, b.link))
	})
	return slices.DeleteFunc(list, func(m *member) bool { return m.Err() != nil })
}

func (c *Conn) poke() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// supervise follows the servers' connections until the last one ends.
func (c *Conn) supervise() {
	tick := time.NewTicker(reviewEvery)
	defer tick.Stop()
	for c.Err() == nil {
		changed := c.updateMembers()
		c.commitRemnants()
		c.HandleMessage(func() {
			for _, report := range c.review() {
				c.Emit(report)
			}
		})
		select {
		case <-changed:
		case <-c.wake:
		case <-tick.C:
		case <-c.Done():
		}
	}
}

// updateMembers drops the connections that have ended, and adds the new ones.
func (c *Conn) updateMembers() (changed <-chan struct{}) {
	open, changed := c.o.Connections()
	c.mu.Lock()
	defer c.mu.Unlock()
	for link, m := range c.members {
		if m.Err() != nil {
			delete(c.members, link)
			c.epoch.forget(m)
			c.remnants = append(c.remnants, remnant{m, c.server(link).GetSession(), time.Now()})
		}
	}
	for link, conn := range open {
		if c.members[link] != nil || conn.Err() != nil || c.Err() != nil {
			continue
		}
		m, older := &member{Connection: conn, link: link, withheld: make(map[uint64]*attempt)}, c.ranked()
		m.SetProgress(func() uint64 { return c.o.View().Index() })
		c.members[link] = m
		c.Go(func() { c.compare(m, older) })
	}
	if len(c.members) == 0 {
		c.End(ErrNoServer)
	}
	return changed
}

// remnant is a member that has ended. If the leader has died just before its server, it has the last events.
type remnant struct {
	*member
	session uint64 // of its server
	ended   time.Time
}

// remnantLife covers an election. Later, the state may no longer know which of the events it has.
const remnantLife = 10 * time.Second

// commitRemnants commits their backlogs once there is an epoch, unless another connection has joined since.
func (c *Conn) commitRemnants() {
	c.remnants = slices.DeleteFunc(c.remnants, func(r remnant) bool { return r.read.Load() || time.Since(r.ended) > remnantLife })
	if c.presentEpoch() == nil {
		return
	}
	for _, r := range c.remnants {
		s := c.server(r.link)
		if s.GetReachable() && s.Session == r.session && r.Overlapped() {
			r.SetSink(memberSink{c, r.member})
		}
	}
	c.remnants = nil
}

// wasSeparate reports whether a member's link has been read as a server of its own.
func (c *Conn) wasSeparate(m *member) bool {
	s := c.server(m.link)
	return s.GetSession() != 0 && s.SameAs == ""
}

// compare finds the older members that lead to a new one's server.
func (c *Conn) compare(m *member, older []*member) {
	defer c.poke()
	var sameServer []*member
	for _, other := range older {
		if other.isSilent() && c.wasSeparate(m) {
			continue
		}
		same, known := m.SameServer(other.Connection)
		if !known && other.fence() { // so the failure was the new member's
			m.End(errNotCompared)
			return
		}
		if same {
			sameServer = append(sameServer, other)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	m.compared, m.sameServer = true, append(m.sameServer, sameServer...)
	for _, other := range sameServer {
		other.sameServer = append(slices.DeleteFunc(other.sameServer, func(x *member) bool { return x.Err() != nil }), m)
	}
}

// review has the members join that may, and returns the reports about the other servers, of which some may be nil. It runs in turn.
func (c *Conn) review() (reports []*fsmpb.Fact) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.epoch
	if e == nil || c.halted || len(c.remnants) > 0 || c.Err() != nil {
		return nil
	}
	for _, m := range c.ranked() {
		if c.isAbsent(m) {
			continue
		}
		if !m.isSilent() {
			reports = append(reports, c.endAbsence(e, m))
		}
		if e.stages[m] == joined && needsCatchUp(c.server(m.link)) {
			e.stages[m] = current
			c.Go(func() { c.catchUp(e, m) })
		}
		if !m.compared || e.stages[m] >= joining {
			continue
		}
		switch original := c.originalOf(m); {
		case original == "":
			c.startJoin(e, m)
		case e.stages[m] != duplicate:
			e.stages[m] = duplicate
			c.o.Logger.Error("two links lead to the same server: only one is read; correct the address, or remove the link", "link", m.link, "same_as", original)
			reports = append(reports, reportFact(m.link, &fsmpb.ServerReport{Kind: fsmpb.ServerReport_DUPLICATE, SameAs: original}))
		}
	}
	return append(reports, c.reviewAbsent(e)...)
}

// needsCatchUp reports whether a server has missed a request, or has returned.
func needsCatchUp(s *fsmpb.Server) bool { return s.GetBehind() || s.GetReachable() && s.LostMs != 0 }

// originalOf returns the link through which a member's server is read instead; empty if there is none.
func (c *Conn) originalOf(m *member) string {
	own := c.server(m.link)
	for _, other := range m.sameServer {
		hasCalls := c.server(other.link).GetReachable() && !own.GetReachable()
		if other.Err() == nil && (hasCalls || c.epoch.stages[other] >= joining) {
			return other.link
		}
	}
	earlier := c.members[own.GetSameAs()]
	if c.server(own.GetSameAs()).GetReachable() && (earlier == nil || !earlier.compared) { // it may be reconnecting
		return own.SameAs
	}
	return ""
}

// absence is a server's time without a connection that responds.
type absence struct {
	since    time.Time
	kind     fsmpb.ServerReport_Kind
	reported bool
}

// reviewAbsent returns a report for each server that has just been without a connection for too long.
func (c *Conn) reviewAbsent(e *epoch) (reports []*fsmpb.Fact) {
	v, kinds := c.o.View(), make(map[string]fsmpb.ServerReport_Kind)
	sw, _ := v.Switch(c.o.Switch)
	for _, s := range sw.GetServers() {
		kinds[s.Link] = fsmpb.ServerReport_REMOVED
	}
	for l := range v.Links() {
		if l.Switch == c.o.Switch {
			kinds[l.Name] = fsmpb.ServerReport_LOST
		}
	}
	for _, link := range slices.Sorted(maps.Keys(kinds)) {
		switch a := e.absences[link]; {
		case c.members[link] != nil && !c.isAbsent(c.members[link]):
		case a == nil || a.kind != kinds[link]:
			e.absences[link] = &absence{since: time.Now(), kind: kinds[link]}
		case !a.reported && time.Since(a.since) >= c.o.Grace:
			a.reported = true
			if fsm.ServerNamed(sw, link).GetReachable() {
				c.o.Logger.Warn("server lost: its calls are cleared after the linger time", "link", link)
			}
			report := reportFact(link, &fsmpb.ServerReport{Kind: a.kind})
			driver.MarkReceived(a.since, report)
			reports = append(reports, report)
		}
	}
	return reports
}
