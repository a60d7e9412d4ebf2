package sim

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

const (
	operatorIP = "10.0.8.1"
	// promiseLimit is how long a whole cluster on three sites may take until it survives any loss.
	// The planner avoids a link for 30 s after it has failed.
	promiseLimit = 45 * time.Second
)

// survival returns what the leader's status promises.
func (w *world) survival() (*apipb.Survival, error) {
	s, err := w.status()
	return s.GetSurvival(), err
}

// status requests the leader's status as an operator does.
func (w *world) status() (*apipb.StatusResponse, error) {
	leader := w.leader()
	if leader == nil {
		return nil, errors.New("there is no leader")
	}
	sockets := &stack{network: w.net, ip: operatorIP}
	defer sockets.kill()
	client := api.Plain(func(ctx context.Context, _, address string) (net.Conn, error) { return sockets.dial(ctx, address) })
	ctx, cancel := context.WithTimeout(context.Background(), timedOut)
	defer cancel()
	r, err := apipbconnect.NewOperatorClient(client, "http://"+leader.ip+":7500").Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		return nil, err
	}
	return r.Msg, nil
}

// coveringVoters lists the leader and the nodes that cover every device. The switch cannot see whether a node
// has paired its events, so that comes from status.
func (d *domain) coveringVoters() []*machine {
	status, _ := d.w.status() // without one, no node counts
	return slices.DeleteFunc(slices.Clone(d.w.machines), func(m *machine) bool {
		return !slices.ContainsFunc(status.GetLinks(), func(l *apipb.LinkInfo) bool {
			return l.Switch == d.name && l.Node == m.id && (l.CoversAll || l.State == "active")
		})
	})
}

// coveringLinks lists the links that are active, or on which a standby covers every device.
func (d *domain) coveringLinks() (names []string) {
	status, _ := d.w.status() // without one, no link counts
	for _, l := range status.GetLinks() {
		if l.Switch == d.name && (l.CoversAll || l.State == "active") && !slices.Contains(names, l.Name) {
			names = append(names, l.Name)
		}
	}
	return names
}

// loss is a node, link or site, as status names it.
type loss struct{ kind, name string }

// lossesOf lists the losses that together are at least as bad as a fault on a machine.
func (w *world) lossesOf(f Fault, m, leader *machine) []loss {
	switch f.Kind {
	case SiteReset, SiteSilent:
		return []loss{{"site", m.site()}}
	case LinkDrop, LinkRefuses, LinkStopsEvents, LinkHole:
		return []loss{{"link", w.linkName(f.Variant % 2)}}
	case LinkMute:
		return []loss{{"link", w.linkName(0)}}
	case Transfer, Comeback, Pause, Partial, Cut: // these can move leadership whichever node they strike
		return []loss{{"node", m.id}, {"node", leader.id}}
	}
	return []loss{{"node", m.id}}
}

// promisesToSurvive reports whether status promises that an episode will lose no event. It makes no
// promise for overlapping faults.
func (w *world) promisesToSurvive(ep *episodeRun) bool {
	f := ep.episode[0]
	isOneLoss := len(ep.episode) == 1 && !kinds[f.Kind].shared && !ep.episode.has(Firewall, SwitchFirewall, SwitchSiteCut, SwitchRestart, ChannelFault, ServerSilent)
	if !isOneLoss || f.Kind == Cut && !ep.plans[w.domain].isSingle() {
		return false
	}
	promised, _ := w.promises(w.lossesOf(f, w.target(ep, f), w.target(ep, Fault{})))
	return promised
}

// promises reports whether status promises now to survive each of the losses, and whether its sentence
// has a warning of any kind.
func (w *world) promises(losses []loss) (promised, warned bool) {
	s, err := w.survival()
	if err != nil { // leadership is moving
		w.note("STATUS is unavailable: %v", err)
		return false, true
	}
	w.note("STATUS %s", s.GetText())
	for _, want := range losses {
		if !slices.ContainsFunc(s.GetLosses(), func(l *apipb.Loss) bool { return l.Survived && want == loss{l.Kind, l.Name} }) {
			return false, true
		}
	}
	w.count(func(r *Result) { r.Promised++ })
	return true, strings.Contains(s.GetText(), ", but ")
}

// requirePromise fails the run unless a whole cluster with sites and hot standby comes to promise
// that it survives any loss. Otherwise a status that never promises anything would pass.
func (w *world) requirePromise() {
	redundant := w.o.has(Sites) && w.o.hot() && !w.o.Island
	if !redundant || len(w.domains) > 1 || w.failed() { // a second switch has one link
		return
	}
	s, err := w.survival()
	needs := make(promise.Needs)
	calm := &situation{o: &w.o, e: Episode{{Kind: Nothing}}}
	if !s.GetSurvives() && promise.NewTerms(needs, calm.allowances()...).Waives(promise.StatusPromises) {
		w.countExceptions(needs)
		return
	}
	for end := time.Now().Add(promiseLimit); !s.GetSurvives() && time.Now().Before(end); {
		time.Sleep(5 * step)
		s, err = w.survival()
	}
	namesException := strings.Contains(s.GetText(), "lost path to BroadWorks")
	if !s.GetSurvives() || namesException != w.o.sharesChannels() {
		w.fail("the status of a healthy cluster on %d sites is %q (error: %v)", len(w.machines), s.GetText(), err)
	}
}
