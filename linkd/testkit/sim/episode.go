package sim

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

const (
	// restTime lies between two episodes, unless Options.Hurried.
	restTime = 5 * time.Second
	step     = 100 * time.Millisecond
	// provisionalFor is how long after its association a CSTA standby's anchors can be refuted.
	provisionalFor = 5 * time.Second
)

// episode injects the faults, repairs them, and judges the outcome.
func (w *world) episode(e Episode) {
	ep := w.open(e)
	defer w.watchSparedServers(ep)()
	before := w.injected()
	var faults sync.WaitGroup
	for i, f := range e {
		m := w.target(ep, f)
		if kinds[f.Kind].destroys {
			m.doomed.Store(true)
		}
		faults.Go(func() {
			time.Sleep(milliseconds(f.At))
			if e.impaired() && i == 1 {
				w.askBeforeLoss(ep)
			}
			from := time.Now()
			w.inject(f, m)
			ep.note(func(c *course) { c.struck = append(c.struck, strike{f, period{from, time.Now()}}) })
			if leader := w.leader(); leader == m || leader == nil {
				ep.note(func(c *course) { c.leaderStayed = true })
			}
		})
	}
	faults.Go(w.playScript)
	w.disturbClients(w.situation(ep, conduct{}).firstFault(), &faults)
	faults.Wait()
	if e.has(Restore) {
		w.judgeRestore()
	} else {
		w.settle(ep)
	}
	w.countFaults(ep, w.injected()-before)
}

// open notes what is known before the first fault of an episode.
func (w *world) open(e Episode) *episodeRun {
	ep := &episodeRun{episode: e, plans: make(map[*domain]plan), needs: make(promise.Needs)}
	leader := max(0, slices.Index(w.machines, w.leader()))
	for _, d := range w.domains {
		ep.plans[d] = plan{
			o: d.o, e: e, leader: leader, lag: d.lag, tunnels: d.tunnellingVoters(), assumesLateLink: d.assumesLateLink(),
			links: d.linksOfVoters(standbyTime), matureLinks: d.matureLinks(leader),
		}
	}
	ep.course.statusPromised = w.promisesToSurvive(ep)
	ep.course.lacksSpare = slices.ContainsFunc(e, func(f Fault) bool {
		return f.Kind == LinkRefuses && !w.machines[leader].connectedTo(1-f.Variant%2)
	})
	ep.course.claims = w.lastEpisode.Load().claimsAfter(*w.settled.Load())
	ep.began = time.Now()
	w.lastEpisode.Store(ep)
	w.settled.Store(nil)
	return ep
}

// linksOfVoters returns plan.links, without the CSTA associations below some age.
func (d *domain) linksOfVoters(age time.Duration) [][]int {
	standbys := d.protocol.standbys(d)
	links := make([][]int, len(d.w.machines))
	for voter, m := range d.w.machines {
		for link := range d.o.links() {
			if slices.Contains(standbys, m.ip) && d.readsLink(m, link, age) {
				links[voter] = append(links[voter], link)
			}
		}
	}
	return links
}

// matureLinks returns plan.matureLinks. A follower with a young standby is changing links, and is about to close its
// older one.
func (d *domain) matureLinks(leader int) [][]int {
	all, mature := d.linksOfVoters(standbyTime), d.linksOfVoters(provisionalFor)
	for voter := range mature {
		if voter != leader && len(mature[voter]) < len(all[voter]) {
			mature[voter] = nil
		}
	}
	return mature
}

// tunnellingVoters is plan.tunnels. After an outage, a cold link can stay in its tunnel for good.
func (d *domain) tunnellingVoters() []int {
	if d.o.hot() {
		return nil
	}
	return d.activeTunnels()
}

// activeTunnels returns the voters through which an active link runs.
func (d *domain) activeTunnels() (voters []int) {
	status, _ := d.w.status() // without one, no node counts
	for _, l := range status.GetLinks() {
		via := slices.IndexFunc(d.w.machines, func(m *machine) bool { return m.id == l.Via })
		if l.Switch == d.name && l.State == "active" && via >= 0 {
			voters = append(voters, via)
		}
	}
	return voters
}

// readsLink reports whether a node that stands by receives all events from a link. It can have further connections.
func (d *domain) readsLink(m *machine, link int, age time.Duration) bool {
	switch {
	case d.o.has(OwnSubscriptions):
		return d.channelLink(m) == link
	case d.protocol.csta:
		return slices.ContainsFunc(d.pbx.CSTA.Associations(), func(a cstaface.Association) bool {
			isOwn := a.Link == link+1 && strings.HasPrefix(a.Peer, m.ip+":")
			return isOwn && a.Monitors >= len(d.monitored) && time.Since(a.Since) >= age
		})
	}
	return m.connectedToAddress(d.linkAddress(link))
}

func (w *world) target(ep *episodeRun, f Fault) *machine {
	return w.machines[ep.plans[w.domain].voter(f)]
}

func (w *world) inject(f Fault, m *machine) {
	busy := len(w.connections()) > 0
	w.count(func(r *Result) {
		r.Injected[f.Kind]++
		if busy {
			r.InTraffic[f.Kind]++
		}
	})
	w.requests.now <- struct{}{}
	go func() { // and one while the cluster reacts
		time.Sleep(milliseconds(10 + f.Variant))
		w.requests.now <- struct{}{}
	}()
	w.note("FAULT %s on %s", f.Kind, m.id)
	ctx, cancel := context.WithTimeout(context.Background(), milliseconds(f.For))
	defer cancel()
	kinds[f.Kind].inject(ctx, m, f.Variant)
	w.note("END %s on %s", f.Kind, m.id)
}

// missed takes a fault out of the counts that found nothing to strike. It is assumed to have
// counted as during traffic, so that figure is a lower bound.
func (w *world) missed(k Kind) {
	w.count(func(r *Result) { r.Injected[k], r.InTraffic[k] = r.Injected[k]-1, max(0, r.InTraffic[k]-1) })
}

// injected counts the faults so far.
func (w *world) injected() (n int) {
	w.count(func(r *Result) {
		for _, ofKind := range r.Injected {
			n += ofKind
		}
	})
	return n
}

func (w *world) countFaults(ep *episodeRun, n int) {
	takeovers := len(ep.claimsAfter(ep.began))
	w.count(func(r *Result) {
		if ep.plans[w.domain].isPromised() {
			r.UnderPromise += n
			r.Takeovers += takeovers
		} else {
			r.BeyondPromise += n
		}
	})
}
