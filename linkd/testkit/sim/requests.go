package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	requestEvery = 700 * time.Millisecond
	// responseLimit is how long the client waits for a response.
	responseLimit = 30 * time.Second
	// requestLife is the default of timers.request.
	requestLife = 10 * time.Second
	// requester is the station of the requests. The client does not monitor it.
	requester = "1900"
	// requestPrefix begins the destination that makes each request unique.
	requestPrefix = "+1900"
)

// unknownOutcome is the error that leaves open whether the switch has executed a request.
var unknownOutcome = tserver.Refusal{Category: "operation", Value: "generic"}

// requests are the responses that a domain's client has received.
type requests struct {
	now chan struct{} // has the client send the next request

	mu       sync.Mutex
	outcomes map[string]outcome // by destination
	// So many are counted in Result:
	arrived, responses, unknown int
}

type outcome struct {
	// nodes has the IP address of the client's node before and after. The client can have reconnected meanwhile.
	nodes    []string
	sent, at time.Time
	err      error // nil, or a tserver.Refusal
}

func forwardTo(number string) (service, parameters string) {
	return "SetForwarding", fmt.Sprintf(
		"<device>%s</device><forwardingType>forwardBusy</forwardingType><activateForward>true</activateForward><forwardDN>%s</forwardDN>", requester, number)
}

func callTo(number string) (service, parameters string) {
	return "MakeCall", fmt.Sprintf("<callingDevice>%s</callingDevice><calledDirectoryNumber>%s</calledDirectoryNumber>", requester, number)
}

// sendRequests has the client send requests that differ from each other, and never twice. One is
// sent as each fault strikes.
func (d *domain) sendRequests(ctx context.Context) {
	var pending sync.WaitGroup
	defer pending.Wait()
	tick := time.NewTicker(requestEvery)
	for i := 0; ctx.Err() == nil; i++ {
		d.hangUp(requester)
		pending.Go(func() { d.request(ctx, fmt.Sprintf("%s%07d", requestPrefix, i)) })
		select {
		case <-tick.C:
		case <-d.requests.now:
		case <-ctx.Done():
		}
	}
}

func (d *domain) request(ctx context.Context, number string) {
	ctx, cancel := context.WithTimeout(ctx, responseLimit)
	defer cancel()
	service, parameters := d.protocol.request(number)
	first, sent := nodeOf(d.client), time.Now()
	if err := d.client.Ask(ctx, service, parameters); err == nil || errors.As(err, new(tserver.Refusal)) {
		d.requests.mu.Lock()
		defer d.requests.mu.Unlock()
		d.requests.outcomes[number] = outcome{[]string{first, nodeOf(d.client)}, sent, time.Now(), err}
	}
}

// nodeOf returns the IP address of a client's node.
func nodeOf(client *tserver.TServer) string {
	address, _ := client.Link()
	ip, _, _ := strings.Cut(address, ":")
	return ip
}

// hangUp clears all calls of a device at the switch.
func (d *domain) hangUp(device string) {
	d.awaitPace(callsAt(device))
	d.eachModel(func(m *model.Model) {
		for len(m.Calls.At(device)) > 0 {
			_, _ = m.Do(model.Move{Action: "clearcall", Call: m.Calls.At(device)[0].ID.String()}) // it is live
		}
	})
}

// checkRequests compares every response so far with the switch's request log.
func (d *domain) checkRequests(ep *episodeRun, terms *promise.Terms) {
	arrived := d.arrivedRequests()
	q := &d.requests
	q.mu.Lock()
	defer q.mu.Unlock()
	unknown := 0
	for number, o := range q.outcomes {
		if errors.Is(o.err, unknownOutcome) {
			unknown++
		}
		problem := o.contradiction(arrived[number])
		if problem == "" && o.sent.After(ep.began) {
			problem = o.failure(arrived[number], terms)
		}
		if problem != "" {
			d.w.fail("the request for %s to %s %s; it was sent at %.3f, and ended at %.3f with: %v",
				number, d.name, problem, o.sent.Sub(d.w.began).Seconds(), o.at.Sub(d.w.began).Seconds(), o.err)
		}
	}
	d.w.count(func(r *Result) {
		r.Requests += len(arrived) - q.arrived
		r.Responses += len(q.outcomes) - q.responses
		r.Unknown += unknown - q.unknown
	})
	q.arrived, q.responses, q.unknown = len(arrived), len(q.outcomes), unknown
}

// arrivedRequests returns the requests that have reached the switch by their destinations. None may do so twice.
func (d *domain) arrivedRequests() map[string]host.Request {
	arrived := map[string]host.Request{}
	for _, r := range ofAllServers(d, (*switchsim.Switch).Requests) {
		for _, number := range r.Devices {
			if !strings.HasPrefix(number, requestPrefix) {
				continue
			}
			if _, twice := arrived[number]; twice {
				d.w.fail("%s received the request for %s twice", d.name, number)
			}
			arrived[number] = r
		}
	}
	return arrived
}

// contradiction says how a response differs from what the switch did; empty: it does not.
func (o outcome) contradiction(r host.Request) string {
	switch {
	case o.err == nil && (!r.Executed || r.At.After(o.at)):
		return "succeeded before it was executed"
	case o.err != nil && !errors.Is(o.err, unknownOutcome) && r.Executed:
		return "was rejected, but executed"
	}
	return ""
}

// failure says how the cluster has failed a request without an exception; empty: it has not.
func (o outcome) failure(r host.Request, terms *promise.Terms) string {
	excuses := func(c promise.Check) bool {
		return slices.ContainsFunc(o.nodes, func(node string) bool {
			return terms.Excuses(promise.Deviation{Check: c, Subject: node, At: o.sent, Lasts: o.at.Sub(o.sent)})
		})
	}
	isUnknown, hasArrived := errors.Is(o.err, unknownOutcome), r.Order != 0
	switch {
	case o.err == nil:
	case r.At.After(o.at) && !(isUnknown && terms.Excuses(promise.Deviation{Check: promise.RequestNotLate, By: r.At.Sub(o.at)})):
		return "reached the switch after its error"
	case isUnknown && !excuses(promise.OutcomeKnown) && !excuses(promise.RequestSucceeds):
		return "has an unknown outcome"
	case !isUnknown && !hasArrived && !excuses(promise.RequestSucceeds):
		return "was rejected by the cluster"
	}
	return ""
}
