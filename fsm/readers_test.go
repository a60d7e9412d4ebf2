package fsm_test

import (
	"fmt"
	"hash"
	"hash/fnv"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// digest hashes what the readers return.
type digest struct{ hash.Hash64 }

func (d digest) add(values ...any) {
	for _, v := range values {
		if m, ok := v.(interface{ MarshalVT() ([]byte, error) }); ok {
			v, _ = m.MarshalVT() // cannot fail for these messages
		}
		fmt.Fprintln(d, v)
	}
}

func addAll[V any](d digest, all iter.Seq[V], each ...func(V)) {
	for v := range all {
		d.add(v)
		for _, f := range each {
			f(v)
		}
	}
}

// readAll calls the released readers on everything in a state, and hashes their results. The
// recordings hold the release's value, so this function cannot change.
func readAll(s *fsm.State) uint64 {
	d := digest{fnv.New64a()}
	d.add(s.Index(), s.Term(), s.TimeMS(), s.ClusterID(), s.Seeding(), s.Level(), s.Formed(), s.Generation(), s.Counters(), s.Settings())
	d.add(s.CallCount(), s.MonitorCount(), s.UnverifiedCount(), s.ClientsChanged(), s.Asked(), s.Sited(), s.Island(), fsm.CheckSettings(s.Settings()))
	d.add(s.Hash())
	d.add(fsm.NextDeadline(s))
	addAll(d, slices.Values(fsm.Due(s, s.TimeMS()+60_000)))
	addAll(d, s.Switches(), func(sw *fsm.Switch) { readSwitch(d, s, sw) })
	addAll(d, s.DevicesAfter("", "", ""), func(x *fsm.Device) { readDevice(d, s, x) })
	addAll(d, s.CallsAfter(0), func(c *fsm.Call) {
		d.add(s.SitesOf(c), fsm.CallingOf(c))
		d.add(s.Call(c.Id))
		d.add(s.Tombstone(c.Id - 1))
		d.add(s.RelayedCall(c.Id))
		d.add(s.SwitchCallID(c.Switch, c.Id))
		for _, n := range c.Names {
			d.add(s.CallByName(n.Link, n.Call))
		}
	})
	addAll(d, s.Sessions(), func(o *fsm.Session) {
		d.add(s.MonitorsOf(o.Id), s.NeedsProbe(o))
		d.add(s.Session(o.Id))
		addAll(d, slices.Values(fsm.Holders(s, &fsmpb.OpenSession{Switch: o.Switch, Identity: o.Identity})))
	})
	addAll(d, s.Links(), func(l *fsm.Link) { d.add(s.Link(l.Name)) })
	addAll(d, s.Monitors(), func(m *fsm.Monitor) { d.add(s.Monitor(m.Xref)) })
	addAll(d, s.Intents(), func(i *fsm.Intent) { d.add(s.Intent(i.Id)) })
	addAll(d, s.Routes(), func(r *fsm.Route) { d.add(s.Route(r.Id)) })
	addAll(d, s.Tokens(), func(t *fsm.Token) { d.add(s.Token(t.Name)); d.add(s.TokenOf(t.Hash)) })
	addAll(d, s.Clients(), func(c *fsm.Client) {
		d.add(s.Client(c.Name))
		d.add((*fsm.Refusal)(admin.CheckClient(fsmtest.DataOf(s), &fsmpb.PutClient{Client: c}).Err))
	})
	addAll(d, s.Nodes(), func(n *fsm.Node) {
		d.add(s.Node(n.Id))
		d.add(fsm.IslandIndex(s, n.Id, s.TimeMS()), s.Home(n.Id, n.IslandTakenIn), s.CutOff(s.SiteOfNode(n.Id)))
	})
	addAll(d, s.Alarms())
	d.add(s.Action(1))
	d.add(fsm.TryPlan(s, slices.Collect(s.Steps())))
	if s.Island() != nil {
		addAll(d, slices.Values(s.Homeward(s)), func(c *fsmpb.Command) { d.add(fsm.Needs(c)) })
	}
	f := s.Feed()
	d.add(f.Floor(), f.Last(), f.Len(), f.Total(), f.Behind(f.Floor()), f.Behind(f.Last()), f.Behind(fsm.Position{Index: s.Index() - 1}))
	d.add(f.At(f.Last()))
	d.add(f.Scan(f.Floor(), func(i fsm.FeedItem) bool { d.add(i.At(), i.Of("pbx"), i.ReplyTo()); return true }))
	return d.Sum64()
}

func readSwitch(d digest, s *fsm.State, sw *fsm.Switch) {
	name, epoch := sw.Name, fsm.MonitorEpoch(sw)
	d.add(s.Switch(name))
	d.add(s.Census(name), s.Demand(name), s.MonitorsIn(name, epoch), s.Arriving(name), fsm.Linger(sw))
	d.add(s.Heard(name, "e1"))
	for _, devices := range []iter.Seq[*fsm.Device]{s.Unwatched(name), s.Unverified(name), s.Refused(name), s.DefaultRouted(name), s.Holding(name)} {
		addAll(d, devices)
	}
	var tally fsm.Tally
	addAll(d, s.MonitoredIn(name, epoch), func(x *fsm.Device) { tally.Add(x.Id, x.MonitorData) })
	d.add(tally)
	addAll(d, s.Unmodelled(name), func(c *fsmpb.RelayedCall) { d.add(s.SwitchCallID(name, c.Id)) })
}

func readDevice(d digest, s *fsm.State, x *fsm.Device) {
	d.add(s.Wanted(x), s.Reported(x), s.SiteOf(x), fsm.Routable(s, x), requests.DialledAs(x, "east", x.Id))
	d.add(fsm.Awaited(s, x), fsm.Waiting(s, x), fsm.AwaitsNames(s, x.Switch, x.Id), fsm.Meant(s, x.Switch, x.Id, fsmpb.ConnectionState_HOLD))
	d.add(fsm.CheckDevices(s, &fsmpb.PutDevices{Switch: x.Switch, Devices: []*fsmpb.DeviceSetup{fsm.SetupOf(x)}}))
	for st := range fsmpb.ConnectionState(8) {
		d.add(fsm.StuckAfter(s, x, st))
	}
	for _, a := range x.Agents {
		d.add(s.AgentAt(x.Switch, a.AgentId))
	}
	for c, part := range s.Stream(x.Switch, x.Id) {
		d.add(c, part)
	}
}
