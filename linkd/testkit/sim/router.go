package sim

import (
	"context"
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	routerIP    = "10.0.2.2"
	routePoint  = "6000"
	routeTarget = "1903"
	// callerPrefix begins the numbers of the checked callers. The traffic's callers go to the queue.
	callerPrefix = "+1902"
	callerEvery  = 1500 * time.Millisecond
	// routeWait is how long the switch waits for a router.
	routeWait = time.Minute
	// maxThinking is how long the router keeps a caller waiting.
	maxThinking = 3 * time.Second
)

// router brings callers to a route point, and routes them through a T-Server of its own. The
// cluster is not whole while that T-Server is away, or a caller waits for longer than the router takes.
type router struct {
	w *world

	mu      sync.Mutex
	client  *tserver.TServer   // nil before run
	waiting map[string]arrival // by caller
}

// arrival is when a caller reached the route point, and the IP address of the router's node then.
type arrival struct {
	at   time.Time
	node string
}

func newRouter(w *world) attachment {
	w.router = &router{w: w, waiting: map[string]arrival{}}
	return w.router
}

// hasCallers reports whether one waits at the route point. It allows a nil router.
func (r *router) hasCallers() bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) > 0
}

func (r *router) settings(*machine) string {
	return fmt.Sprintf("client \"router\" { addresses = [%q] }\ntimers { route_reply = %q }\n", routerIP, routeWait)
}

func (r *router) disagreement() string { return "" }
func (r *router) disturb()             {}
func (r *router) check(*episodeRun)    {}

func (r *router) lacks() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.client == nil || !hasMonitors(r.client) {
		return "the router lacks its monitor"
	}
	for caller, arrived := range r.waiting {
		if time.Since(arrived.at) > maxThinking+time.Second {
			return "caller " + caller + " is not routed"
		}
	}
	return ""
}

func (r *router) choose(caller string) tserver.Route {
	if !strings.HasPrefix(caller, callerPrefix) {
		return tserver.Route{To: queue, After: r.w.o.userSpread()}
	}
	draw := crc32.ChecksumIEEE([]byte(caller))
	route := tserver.Route{To: routeTarget, After: time.Duration(draw%30) * maxThinking / 30}
	if r.w.o.has(LeastHelpful, LaggingUsers) { // the guarantees assume that two actions are further apart than a subscription's delay
		route.After = max(route.After, step+r.w.o.userSpread())
	}
	if !r.w.protocol.csta {
		route.Message = []string{"", "", "music", "ringback"}[draw/30%4]
	}
	return route
}

func (r *router) run(ctx context.Context) {
	w := r.w
	var links []string
	for _, m := range w.machines {
		links = append(links, w.listenerAddress(m))
	}
	client := tserver.New(tserver.Options{
		Name: "router", Links: links, Devices: []string{routePoint}, Gaps: true, Router: &tserver.Router{Point: routePoint, Choose: r.choose},
		Patience: patience, Dial: (&stack{network: w.net, ip: routerIP}).dial,
	})
	r.mu.Lock()
	r.client = client
	r.mu.Unlock()
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { client.Run(ctx) })
	var node string
	for i := 0; ctx.Err() == nil; clock.Sleep(ctx, step) {
		for _, caller := range r.follow() {
			w.hangUp(caller) // it may sleep, which would stop virtual time under a contended lock
		}
		if hasMonitors(client) { // until then, its session can still be attached to the previous node
			node = nodeOf(client)
		}
		if w.paused() {
			continue
		}
		if i++; i%int(callerEvery/step) == 0 {
			caller := fmt.Sprintf("%s%07d", callerPrefix, i)
			w.hangUp(routeTarget)
			w.do(model.Move{Action: "inbound", Device: caller, To: routePoint})
			r.mu.Lock()
			r.waiting[caller] = arrival{time.Now(), node}
			r.mu.Unlock()
		}
	}
}

// follow checks where the callers who have left the route point are. It returns those on the default route.
func (r *router) follow() (defaulted []string) {
	w := r.w
	r.mu.Lock()
	defer r.mu.Unlock()
	for caller, arrived := range r.waiting {
		var at string
		w.pbx.Locked(func() {
			for _, c := range w.pbx.Model.Calls.At(caller) {
				at = c.Far(caller)
			}
		})
		switch at {
		case routePoint:
			continue
		case "": // the switch has lost the call
		case routeTarget:
			w.count(func(r *Result) { r.Routed++ })
		default:
			waited := promise.Deviation{Check: promise.Routed, Subject: arrived.node, Lasts: time.Since(arrived.at)}
			w.deviate(waited, fmt.Sprintf("caller %s took the default route after %s", caller, waited.Lasts))
			defaulted = append(defaulted, caller)
		}
		delete(r.waiting, caller)
	}
	return defaulted
}
