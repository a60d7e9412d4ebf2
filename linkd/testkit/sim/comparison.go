package sim

import (
	"net"
	"slices"
	"testing/synctest"
	"time"

	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// termsOf returns what the exceptions allow an observed client.
func (c *control) termsOf(o *observed, ep *episodeRun) *promise.Terms {
	return c.w.terms(ep, o.conductSoFar())
}

func (o *observed) conductSoFar() (client conduct) {
	if o.conduct != nil {
		client = o.conduct()
	}
	client.reported = o.HasGap()
	return client
}

// excusesPrecaution reports whether the client may have received a report although it has lost nothing.
func (o *observed) excusesPrecaution(terms *promise.Terms) bool {
	return o.formerNodes != nil && slices.ContainsFunc(o.formerNodes(), func(node string) bool {
		return terms.Excuses(promise.Deviation{Check: promise.NoPrecaution, Subject: node})
	})
}

// disagreement says how a client differs from its counterpart; empty: none does.
func (c *control) disagreement(ep *episodeRun) string {
	if c == nil || ep == nil {
		return ""
	}
	c.outcomes, c.compared = nil, time.Now()
	for _, o := range c.observed {
		terms := c.termsOf(o, ep)
		if o.HasGap() && !(o.conductSoFar().mayMissEvents() && terms.Waives(promise.Resumes)) && !terms.AllowsReport() && !o.excusesPrecaution(terms) {
			return o.name + " received a report of a gap under the promise"
		}
		outcome := promise.Decide(terms, func(t *promise.Terms) (streams.Outcome, bool) {
			outcome := o.comparison.Compare(t)
			return outcome, outcome.Difference == ""
		})
		if outcome.Difference != "" {
			return o.name + ": " + outcome.Difference
		}
		c.outcomes = append(c.outcomes, outcome)
	}
	return c.agentsDisagreement()
}

// staysInStep reports whether the calls that go on after an episode can still equal the control node's. One
// that has met a gap, a delay or another order differs to its end.
func (c *control) staysInStep(ep *episodeRun) bool {
	if ep == nil || slices.ContainsFunc(c.outcomes, func(o streams.Outcome) bool { return o.Reordered }) {
		return false
	}
	s := c.w.situation(ep, conduct{})
	mayDiffer := c.w.terms(ep, conduct{}).Relaxes(promise.SameMessages)
	return !s.gap && !c.w.observed.HasGap() && !mayDiffer && s.receiptDelay()+s.datingError() == 0 && !s.e.has(ClockStep)
}

// resumption is how the comparison goes on after an episode.
type resumption struct {
	restarts bool // it begins again without calls
	// awaitsConfirmation says that a client has received a report. A failover in the next episode would
	// rightly repeat it while it is unconfirmed.
	awaitsConfirmation bool
}

// check ends an episode without a disagreement.
func (c *control) check(ep *episodeRun) resumption {
	if c == nil {
		return resumption{}
	}
	next := resumption{restarts: !c.staysInStep(ep), awaitsConfirmation: slices.ContainsFunc(c.observed, (*observed).HasGap)}
	for i, o := range c.observed {
		c.checkConnection(o, ep)
		if ep != nil {
			c.accept(o, c.outcomes[i])
			next.restarts = next.restarts || o.HasGap() && !o.conductSoFar().mayMissEvents()
		}
	}
	if ep == nil {
		c.compared = time.Now()
	}
	for _, t := range c.transcripts() {
		t.Clear(c.compared) // the other checks have taken time since
	}
	return next
}

func (c *control) accept(o *observed, outcome streams.Outcome) {
	o.comparison.Accept(outcome)
	c.w.count(func(r *Result) {
		r.Controlled += outcome.Compared
		r.Duplicates += outcome.Duplicates
	})
}

// checkConnection requires a client to have the connection that it had at the last check.
func (c *control) checkConnection(o *observed, ep *episodeRun) {
	if o.connection == nil {
		return
	}
	address, number := o.connection()
	if ep != nil && number != o.number && !c.termsOf(o, ep).Excuses(promise.Deviation{Check: promise.StaysConnected, Subject: o.node}) {
		c.w.fail("%s lost its connection to %s, which was unharmed", o.name, o.node)
	}
	o.node, _, _ = net.SplitHostPort(address)
	o.number = number
}

func (c *control) resume(next resumption) {
	if next.restarts {
		c.restart()
	}
	if next.awaitsConfirmation {
		time.Sleep(promise.ReplayTime)
	}
}

// restart begins the comparison again. The switch first clears all calls.
func (c *control) restart() {
	w := c.w
	w.awaitPace(func(m *model.Model) []*model.Call { return m.Calls.All() })
	w.eachModel(func(m *model.Model) {
		for _, call := range m.Calls.All() {
			_, _ = m.Do(model.Move{Action: "clearcall", Call: call.ID.String()}) // it may have ended with another
		}
	})
	time.Sleep(w.lag + w.o.userSpread() + 2*step)
	// The control node may have lost an event, and holds the user's later ones back.
	if w.o.has(LeastHelpful) || w.o.Protocol == BroadWorks && w.o.has(Restarts) {
		time.Sleep(missingEventWait)
	}
	if w.o.Protocol == BroadWorks { // an agent whose call was cleared may still become ready
		time.Sleep(wrapUpWait)
	}
	// The wrap-up times count from the clearing. One that ended at the very instant of the restart would reach
	// the control node's clients before it, and the cluster's after it.
	time.Sleep(time.Microsecond)
	c.awaitSilence(2 * step)
	for _, o := range c.observed {
		o.comparison.Skip()
	}
	for _, t := range c.transcripts() {
		t.Restart()
	}
}

// awaitSilence waits until no client has received anything for a time. A comparison that allows a gap
// does not notice a message in flight, and the next one would take it for an extra message.
func (c *control) awaitSilence(length time.Duration) {
	busy := func(t *streams.Transcript) bool { return time.Since(t.LastReceipt()) < length }
	for began := time.Now(); c != nil && time.Since(began) < settleLimit; time.Sleep(step / 2) {
		if synctest.Wait(); !slices.ContainsFunc(c.transcripts(), busy) {
			return
		}
	}
}

func (c *control) transcripts() (all []*streams.Transcript) {
	for _, o := range c.observed {
		all = append(all, &o.Transcript)
	}
	for _, t := range c.counterparts {
		all = append(all, t)
	}
	return all
}
