package provision

import (
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// batch is how many devices one command holds.
const batch = 500

// Seed turns what a file says into the commands that an empty cluster starts with.
func Seed(s *config.Shared) []*fsmpb.Command {
	w := wanted(s)
	var out []*fsmpb.Command
	for _, c := range w.clients {
		out = append(out, &fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Seed: true, Client: c}}})
	}
	for _, sw := range w.switches {
		out = append(out, &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Seed: true, Switch: sw}}})
	}
	for _, l := range w.links {
		out = append(out, &fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Seed: true, Link: l}}})
	}
	for _, sw := range w.switches {
		for some := range batches(w.devices[sw.Name]) {
			out = append(out, &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Seed: true, Switch: sw.Name, Devices: some}}})
		}
	}
	return out
}

// setup is what a file says, as the state has it. Each list is in a fixed order.
type setup struct {
	clients  []*fsm.Client
	switches []*fsm.Switch
	links    []*fsm.Link
	devices  map[string][]*fsmpb.DeviceSetup // by switch
}

func wanted(s *config.Shared) setup {
	w := setup{devices: make(map[string][]*fsmpb.DeviceSetup)}
	for _, k := range s.Clients {
		w.clients = append(w.clients, k.Setup())
	}
	for i := range s.Switches {
		sw := &s.Switches[i]
		w.switches = append(w.switches, &fsm.Switch{Name: sw.Name, Protocol: string(sw.Protocol), Site: sw.Site, Island: sw.Island,
			PeripheralId: sw.PeripheralID, Settings: switchOptions(sw)})
		for _, l := range sw.Links {
			w.links = append(w.links, &fsm.Link{
				Name: l.Name, Switch: sw.Name, Address: l.Address, Priority: int32(l.Priority), Disabled: l.Disabled, Settings: setting.Options(&l),
			})
		}
		for _, d := range sw.InOrder() {
			w.devices[sw.Name] = append(w.devices[sw.Name], &fsmpb.DeviceSetup{
				Id: d.Number, Kind: deviceKind(d.Kind), Aliases: xsiusers.Join(d.Aliases, d.UserID), ServiceFrom: serviceFrom(d.ServiceFrom), OwnerClients: d.OwnerClients, Site: d.Site,
				DefaultRoute: d.DefaultRoute, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName,
				WrapUpMs: d.WrapUp.Milliseconds(),
			})
		}
	}
	return w
}

func deviceKind(name string) fsmpb.DeviceKind {
	return fsmpb.DeviceKind(fsmpb.DeviceKind_value[strings.ToUpper(name)])
}

func serviceFrom(name string) fsmpb.ServiceFrom {
	return fsmpb.ServiceFrom(fsmpb.ServiceFrom_value["FROM_"+strings.ToUpper(name)])
}

// limit is a setting of the state beside that of a file.
type limit struct {
	state any // *uint32, *uint64 or *int64, which has ms
	file  any // *int, *int64 or *time.Duration
}

func limits(of *fsmpb.Settings, l *config.Limits, t *config.Timers) []limit {
	return []limit{
		{&of.FeedRecords, &l.FeedRecords}, {&of.FeedBytes, &l.FeedBytes}, {&of.Sessions, &l.Sessions}, {&of.MonitorsPerSession, &l.MonitorsPerSession},
		{&of.Intents, &l.Intents}, {&of.CallDataBytes, &l.CallDataBytes}, {&of.CallRecords, &l.CallRecords},
		{&of.TombstoneMs, &t.Tombstone}, {&of.UnclaimedMs, &t.UnclaimedMonitors}, {&of.IntentMs, &t.Request}, {&of.RouteMs, &t.RouteReply},
		{&of.StuckAlertingMs, &t.StuckAlerting}, {&of.StuckQueuedMs, &t.StuckQueued}, {&of.StuckHeldMs, &t.StuckHeld}, {&of.StuckConnectedMs, &t.StuckConnected},
		{&of.CallRetentionMs, &t.CallRetention},
	}
}

// Settings are the replicated limits and times that a file wants.
func Settings(s *config.Shared) *fsmpb.Settings {
	out := new(fsmpb.Settings)
	settings(s, out)
	return out
}

// settings changes what a file speaks of, which is whole.
func settings(s *config.Shared, out *fsmpb.Settings) {
	stored := *s.Limits
	out.Fixed = fixLimits(&stored)
	if stored.CallRecords == fsm.DefaultCallRecords {
		stored.CallRecords = 0 // which every feature level has
	}
	for _, l := range limits(out, &stored, s.Timers) {
		var n int64
		switch v := l.file.(type) {
		case *int:
			n = int64(*v)
		case *int64:
			n = *v
		case *time.Duration:
			n = v.Milliseconds()
		}
		switch to := l.state.(type) {
		case *uint32:
			*to = uint32(n)
		case *uint64:
			*to = uint64(n)
		case *int64:
			*to = n
		}
	}
	if len(s.Switches) > 0 {
		out.MonitorReleaseMs = max(1, s.MonitorRelease().Milliseconds()) // zero would be the default
	}
}
