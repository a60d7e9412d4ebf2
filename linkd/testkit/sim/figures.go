package sim

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// checkSince requires an agent's since to be the time of the last event that changed its state.
func (a *appClient) checkSince(e *appevent.Event) {
	key := func(x *appevent.Agent) [3]string { return [3]string{x.DN, x.Agent, x.Group} }
	if e.State != nil {
		a.agents = make(map[[3]string]*appevent.Agent)
		for _, x := range e.State.Agents {
			a.agents[key(x)] = x
		}
	}
	x := e.Agent
	if x == nil || a.agents == nil {
		return
	}
	want, old := e.Time, a.agents[key(x)]
	if old != nil && old.State == x.State && old.Reason == x.Reason && old.Unavailable == x.Unavailable {
		want = old.Since
	}
	upgraded := x.Since == "" || old != nil && old.Since == ""
	if a.agents[key(x)] = x; x.Since != want && !upgraded {
		a.w.fail("the agent at %s has its state since %s, not %s", x.DN, x.Since, want)
	}
}

// figuresDisagreement says how the queue figures of two nodes differ; empty: they do not. Reading them
// takes time, in which a request can change them.
func (w *world) figuresDisagreement(ep *episodeRun) string {
	for _, a := range w.attached {
		if app, ok := a.(*appClient); ok {
			return app.figuresDisagreement(ep)
		}
	}
	return ""
}

// figuresDisagreement requires the same queue figures from all nodes while traffic is paused, and those of the
// control node since the last episode that allowed a difference.
func (a *appClient) figuresDisagreement(ep *episodeRun) string {
	w := a.w
	if w.leader().running() == nil {
		return ""
	}
	var skew time.Duration
	compared := a.observed.comparison != nil && !a.figuresFrom.IsZero() && w.control.staysInStep(ep)
	if compared {
		skew = promise.MaxSkew + w.terms(ep, conduct{}).PeekSlack(promise.SameTimes)
	}
	if !compared {
		// The cluster's wall time can lag after a failover, so the period begins within the quiet that has preceded.
		a.figuresFrom = time.Now().Add(-3 * step / 2)
	}
	var first *report.Queues
	for _, m := range w.machines {
		got := a.figuresOf(a.sockets, m.ip, time.Time{})
		switch {
		case got == nil: // it does not serve
		case first == nil:
			if first = got; !compared {
				continue
			}
			if d := a.compareWithControl(a.figuresOf(a.sockets, m.ip, a.figuresFrom), skew); d != "" {
				return d
			}
		default:
			if d := figuresDiff(first, got, 0); d != "" {
				return fmt.Sprintf("node %s has other queue figures than the first:\n%s", m.id, d)
			}
		}
	}
	return ""
}

func (a *appClient) compareWithControl(got *report.Queues, skew time.Duration) string {
	control := a.figuresOf(&stack{network: a.w.net, ip: controlClientIP}, controlIP, a.figuresFrom)
	if got == nil || control == nil {
		return "a node that had served gives no queue figures"
	}
	if d := figuresDiff(control, got, skew); d != "" {
		return "the queue figures differ (-control node, +cluster):\n" + d
	}
	a.w.count(func(r *Result) { r.Visits += got.Total.Offered })
	return ""
}

// figuresOf returns a node's figures, or nil. No wait is near the threshold, where a skew would change a count.
func (a *appClient) figuresOf(sockets *stack, ip string, from time.Time) *report.Queues {
	client := clientOn(sockets)
	defer client.CloseIdleConnections()
	client.Timeout = 2 * time.Second
	url := fmt.Sprintf("http://%s%s/v1/queues?threshold=24h", ip, appPort)
	if !from.IsZero() {
		url += "&from=" + from.UTC().Format(time.RFC3339Nano)
	}
	res, err := client.Get(url)
	if err != nil {
		return nil
	}
	defer res.Body.Close()
	figures := new(report.Queues)
	if res.StatusCode != http.StatusOK || json.NewDecoder(res.Body).Decode(figures) != nil {
		return nil
	}
	return figures
}

// figuresDiff compares the queues of two reports. Averages may differ by skew, and the longest wait grows
// between two requests.
func figuresDiff(a, b *report.Queues, skew time.Duration) string {
	return cmp.Diff(a.Queues, b.Queues, cmpopts.IgnoreUnexported(report.Figures{}), cmpopts.IgnoreFields(report.Backlog{}, "LongestWaitMS", "WaitingSince"),
		cmp.Comparer(func(x, y int64) bool { return max(x-y, y-x) <= skew.Milliseconds() }))
}
