package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	// settleLimit is how long the cluster may take to be whole after the last repair.
	settleLimit = 90 * time.Second
	// standbyTime is how long a hot standby needs its monitors before it can fill a gap.
	standbyTime = time.Second
	// repairLimit is how long after that the client may still differ from the switch.
	repairLimit = 3 * time.Second
	// noticeGap is the least time between two messagesLost on a connection.
	noticeGap = time.Second
)

// settling is the wait from the last repair of an episode until it can be judged.
type settling struct {
	w        *world
	ep       *episodeRun
	repaired time.Time
	whole    time.Time // since when the cluster has been
	paused   time.Time // since when the traffic has been; zero before
	quiet    time.Time // since when the switch has had no change
	seq      uint64    // of that change
	routing  time.Time // when a caller last waited for the router
	lacks    string    // the last reason to wait
	// verdicts adds up the accepted ones. A later check of the same round can fail, and the round is then repeated.
	verdicts map[*domain]streams.Verdict
}

// settle waits until the cluster has been whole for standbyTime, pauses the traffic until nothing is in flight,
// and judges. A check that fails is repeated for repairLimit.
func (w *world) settle(ep *episodeRun) {
	for _, d := range w.domains {
		defer d.eachModel((*model.Model).Resume)
	}
	now := time.Now()
	s := &settling{w: w, ep: ep, repaired: now, whole: now, quiet: now, lacks: "the switch is never quiet", verdicts: map[*domain]streams.Verdict{}}
	for ; time.Since(s.repaired) < settleLimit && !w.failed(); time.Sleep(step) {
		if !s.isStill() {
			continue
		}
		isLate := time.Since(s.whole) > standbyTime+repairLimit+w.lag && time.Since(s.routing) > noticeGap+w.lag
		differs := s.disagreement()
		if isLate && differs != "" && w.o.has(LaggingUsers) { // a repeated request may just have changed a call
			time.Sleep(w.o.userSpread() + 2*step)
			differs = s.disagreement()
		}
		if !isLate && (differs != "" || slices.ContainsFunc(w.domains, (*domain).awaitsNotice)) {
			continue
		}
		if differs == "" && !w.sameStates() {
			s.lacks = "the nodes never have the same entries"
			continue
		}
		problems := s.judge(differs)
		if len(problems) == 0 {
			w.close(ep, s.verdicts)
			return
		}
		if isLate {
			w.fail("%s\n%s", strings.Join(problems, "\n"), w.describeGaps())
		}
	}
	if !w.failed() {
		w.fail("not settled %s after the last repair: %s", settleLimit, s.lacks)
	}
}

// isStill pauses the traffic once the cluster is whole, and reports whether nothing is in flight any more.
func (s *settling) isStill() bool {
	w := s.w
	why := w.incomplete()
	// That can take time, in which a probe makes a busy queue move. Nothing from here to the judges may.
	if seq := w.switchSeq(); seq != s.seq {
		s.seq, s.quiet = seq, time.Now()
	}
	if why != "" {
		s.whole, s.lacks = time.Now(), why
		s.resumeForCallers()
		return false
	}
	view := w.leadersView()
	for _, d := range w.domains {
		if view != nil {
			d.readLosses(view)
		}
	}
	if view == nil || s.awaitsLateEvents() {
		s.whole = time.Now()
	}
	if time.Since(s.whole) < standbyTime {
		return false
	}
	if s.paused.IsZero() {
		for _, d := range w.domains {
			d.eachModel((*model.Model).Pause)
		}
		s.paused = time.Now()
	}
	if w.router.hasCallers() { // they move although the traffic is paused
		s.routing = time.Now()
	}
	isDelivered := func(since time.Time) bool { return time.Since(since) >= w.lag+w.o.userSpread()+2*step }
	return isDelivered(s.paused) && isDelivered(s.routing) && time.Since(s.quiet) >= 2*step
}

// resumeForCallers ends the pause while a caller waits at the route point. If no router was registered when it
// arrived, only a timer of the traffic gives it the default route.
func (s *settling) resumeForCallers() {
	if s.paused.IsZero() || !s.w.router.hasCallers() {
		return
	}
	for _, d := range s.w.domains {
		d.eachModel((*model.Model).Resume)
	}
	s.paused = time.Time{}
}

// awaitsLateEvents reports whether an exception lets events of the episode follow yet.
func (s *settling) awaitsLateEvents() bool {
	late := promise.Deviation{Check: promise.Settles, By: time.Since(s.repaired)}
	return s.ep != nil && s.w.terms(s.ep, conduct{}).Excuses(late)
}

// disagreement says how a client, the call model or the list of gaps differs from the switch; empty: none does.
func (s *settling) disagreement() string {
	differs := s.w.clientDisagreement()
	for _, d := range s.w.domains {
		differs = cmp.Or(d.disagreement(), differs, d.identityDisagreement(), d.gapDisagreement())
	}
	if differs != "" {
		return differs
	}
	return s.w.control.disagreement(s.ep)
}

// judge checks the events of each switch's T-Server, and then the queue figures.
func (s *settling) judge(differs string) (problems []string) {
	w := s.w
	for _, d := range w.domains {
		problems = append(problems, s.judgeEvents(d)...)
	}
	if differs != "" {
		problems = append(problems, differs)
	}
	if len(problems) > 0 {
		return problems
	}
	figures := w.figuresDisagreement(s.ep)
	w.control.awaitSilence(step) // reading the figures takes time, so the control node is compared again
	if differs := cmp.Or(figures, w.control.disagreement(s.ep)); differs != "" {
		return []string{differs}
	}
	return nil
}

func (s *settling) judgeEvents(d *domain) (problems []string) {
	if s.ep == nil {
		d.judge.Begin(d.devices[:agents])
		return nil
	}
	gaps := d.listedGaps()
	var client conduct
	if last := d.notified.Load(); last != 0 {
		client.lastReport = time.UnixMilli(last)
	}
	v := promise.Decide(d.terms(s.ep, client), func(t *promise.Terms) (streams.Verdict, bool) {
		v := d.judge.Review(t, gaps)
		return v, len(v.Problems) == 0
	})
	if len(v.Problems) == 0 {
		v.Accept()
		earlier := s.verdicts[d]
		s.verdicts[d] = streams.Verdict{Compared: v.Compared + earlier.Compared, Lost: v.Lost || earlier.Lost, Notices: v.Notices + earlier.Notices}
	}
	return v.Problems
}

// close makes the checks that need not wait for anything, counts the exceptions, and starts the next episode.
func (w *world) close(ep *episodeRun, verdicts map[*domain]streams.Verdict) {
	view := w.leader().running().Replica().View()
	w.checkCluster(ep)
	for _, d := range w.domains {
		d.check(ep, verdicts[d])
	}
	w.checkClients(ep)
	w.checkDeviations(ep)
	next := w.control.check(ep)
	if ep != nil {
		w.countExceptions(ep.needs)
		w.previousTerms, w.previousCheck = w.terms(ep, conduct{}), time.Now()
	}
	for _, d := range w.domains {
		d.acceptLosses(view)
	}
	w.islandFormed.Store(false)
	w.islandRestarted.Store(false)
	w.islandServed.Store(false)
	w.settled.Store(new(time.Now()))
	w.control.resume(next)
	w.hotDesk.changeUser()
}

// deviate notes a deviation that only an exception can excuse, and that has lasted until now. Any goroutine may call it.
func (w *world) deviate(d promise.Deviation, text string) {
	d.At = time.Now().Add(-d.Lasts)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.deviations = append(w.deviations, deviation{d, text})
}

// earlierTerms returns the previous episode's terms for an observation just after its check, and before the next
// episode. For any other it returns nil.
func (w *world) earlierTerms(ep *episodeRun, observed time.Time) *promise.Terms {
	const lateEffect = 3 * time.Second
	if ep == nil || !observed.Before(ep.began) || observed.Sub(w.previousCheck) > lateEffect {
		return nil
	}
	return w.previousTerms
}

// checkDeviations judges those since the last check.
func (w *world) checkDeviations(ep *episodeRun) {
	w.mu.Lock()
	all := w.deviations
	w.deviations = nil
	w.mu.Unlock()
	var terms *promise.Terms
	if ep != nil {
		terms = w.terms(ep, conduct{})
	}
	for _, d := range all {
		if !terms.Excuses(d.Deviation) && !w.earlierTerms(ep, d.At.Add(d.Lasts)).Excuses(d.Deviation) {
			w.fail("%s, at %.3f", d.text, d.At.Sub(w.began).Seconds())
		}
	}
}

func (w *world) countExceptions(needs promise.Needs) {
	w.count(func(r *Result) {
		for name := range needs {
			r.Needed[name]++
		}
	})
}
