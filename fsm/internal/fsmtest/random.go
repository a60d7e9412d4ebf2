package fsmtest

import (
	"math/rand/v2"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Choices decides what a random history does: n is in 0..limit-1.
type Choices interface{ N(limit int) int }

type seeded struct{ *rand.Rand }

func (s seeded) N(limit int) int { return s.IntN(limit) }

func Seed(n uint64) Choices { return seeded{rand.New(rand.NewPCG(n, 1))} }

// Script takes its decisions from bytes, and the first choice once they are used up.
type Script struct{ Rest []byte }

func (s *Script) N(limit int) int {
	if len(s.Rest) < 2 {
		s.Rest = nil
		return 0
	}
	v := int(s.Rest[0])<<8 | int(s.Rest[1])
	s.Rest = s.Rest[2:]
	return v % limit
}

// History makes random log entries. Every field of every command can take any
// value, but most refer to what the machine that it follows has.
type History struct {
	Choices
	M   *fsm.Machine
	Now int64
	// Relay has the switch relayed most of the time, and more of its calls reported.
	Relay bool
}

var relayOption = []*fsmpb.Option{{Name: "relay", Value: "true"}}

// Entry makes the next entry.
func (h *History) Entry() *fsmpb.Entry {
	if h.N(40) == 0 {
		h.Now += int64(h.N(40_000))
	} else {
		h.Now += int64(h.N(300))
	}
	e := &fsmpb.Entry{TimeMs: h.Now, Level: uint32(h.N(fsm.MaxLevel + 1))}
	e.WallMs = h.Now + h.Now/20_000%4*700 // the wall clock steps now and then
	if h.N(50) == 0 {
		e.TimeMs -= 5000
	}
	for range 1 + h.N(4) {
		e.Commands = append(e.Commands, h.command())
	}
	return e
}

// SetUp is what every history begins with. Most are those of a cluster that this release formed: few
// others come to its feature level.
func (h *History) SetUp() *fsmpb.Entry {
	level := uint32(fsm.MaxLevel)
	if h.N(4) == 3 && !h.Relay {
		level = 0
	}
	e := &fsmpb.Entry{TimeMs: h.Now, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c1", Level: level, Settings: &fsmpb.Settings{
			FeedRecords: 1024, Sessions: 8, MonitorsPerSession: 20, Intents: 20, RouteMs: 3000}}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta"}}}},
	}}
	if h.Relay {
		e.Commands[1].GetPutSwitch().Switch.Settings = relayOption
	}
	for _, l := range linkPool[:2] {
		e.Commands = append(e.Commands, &fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: l, Switch: "pbx"}}}})
	}
	e.Commands = append(e.Commands, PutDevices(true, &fsmpb.DeviceSetup{Id: "1000", Aliases: []string{"+491000"}}, &fsmpb.DeviceSetup{Id: "1001"},
		&fsmpb.DeviceSetup{Id: "9000", Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1001"}))
	if level != 0 && h.N(2) == 0 {
		e.Commands = append(e.Commands, Subscribe("n1", &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 1000})...)
	}
	return e
}

var (
	switchPool = []string{"pbx", "pbx", "pbx", "pbx", "pbx", "pbx", "pbx", "pbx", "pbx", "other", ""}
	linkPool   = []string{"l1", "l2", "l1", "l2", "l3"}
	devicePool = []string{"1000", "1001", "1002", "1003", "9000", "+491000", "2000"}
	sitePool   = []string{"east", "west", "default"}
	callPool   = []string{"c1", "c2", "c3", "c4", "c5", "c6"}
	wildPool   = []string{"", "x", "a\x00b", "ß☎", "normal", "ready", "loggedOn", "forwardBusy", "operation", "c1", "1000", "\u0000"}
)

// command makes one command and bends what must fit the machine's state.
func (h *History) command() *fsmpb.Command {
	c := new(fsmpb.Command)
	kinds := c.ProtoReflect().Descriptor().Oneofs().Get(0).Fields()
	// The road's two directions make up most of a log.
	var f protoreflect.FieldDescriptor
	sw, _ := Data(h.M).Switches.Get("pbx")
	switch n := h.N(10); {
	case n < 3 && !sw.GetLinkUp():
		f = kinds.ByName("claim_link")
	case n < 5:
		f = kinds.ByName("fact")
	case n < 8 && Data(h.M).Sessions.Len() == 0:
		f = kinds.ByName("open_session")
	case n < 8:
		f = kinds.ByName("client")
	default:
		f = kinds.Get(h.N(kinds.Len()))
	}
	m := c.ProtoReflect().NewField(f)
	h.Fill(m.Message(), 0)
	c.ProtoReflect().Set(f, m)
	if h.Relay {
		h.favourRelay(c)
	}
	if h.N(20) > 0 {
		h.bend(c)
	}
	// A level that this build doesn't know stops it.
	if l := c.GetRaiseLevel(); l != nil {
		l.Level %= fsm.MaxLevel + 1
	}
	return c
}

func (h *History) favourRelay(c *fsmpb.Command) {
	if c.GetPutSwitch() != nil && h.N(4) > 0 {
		c.GetPutSwitch().Switch = &fsmpb.Switch{Name: "pbx", Protocol: "csta", Settings: relayOption}
	}
	if f := c.GetFact(); f != nil && h.N(3) > 0 {
		if f.Body = (&fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}); h.N(4) == 0 {
			f.Body = &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: new(fsmpb.DeviceSnapshot)}
			h.Fill(f.GetDeviceSnapshot().ProtoReflect(), 1)
			f.GetDeviceSnapshot().Error, f.GetDeviceSnapshot().UnknownDevice = "", false
		} else {
			h.Fill(f.GetCall().ProtoReflect(), 1)
		}
	}
}

// bend makes a command refer to what is there.
func (h *History) bend(c *fsmpb.Command) {
	s := Live(h.M)
	switch k := c.Kind.(type) {
	case *fsmpb.Command_Fact:
		sw, _ := DataOf(s).Switches.Get("pbx")
		if l, ok := DataOf(s).Links.Get(sw.GetLink()); ok {
			k.Fact.Link, k.Fact.Epoch, k.Fact.Ordinal = l.Name, l.Epoch, l.LastOrdinal+1
			if h.N(5) > 0 { // else few are news: there are not many IDs
				k.Fact.Event, k.Fact.Subscription = "", ""
			}
			k.Fact.ReceivedMs = h.Now - k.Fact.ReceivedMs%3000
			h.bendFact(k.Fact, l)
		}
	case *fsmpb.Command_Client:
		if x := pick(h, DataOf(s).Sessions); x != nil {
			k.Client.Session, k.Client.Attachment, k.Client.Ordinal = x.Id, x.Attachment, x.LastOrdinal+1
			if h.N(10) == 0 {
				k.Client.Ordinal -= uint64(h.N(3))
			}
			k.Client.AskedMs = h.Now - int64(h.N(12_000))
			if q, c := k.Client.GetSetCallData(), pick(h, DataOf(s).Calls); q != nil && c != nil && h.N(5) > 0 {
				q.Connection = &fsmpb.Conn{Call: c.Id}
			}
			if q := k.Client.GetStartMonitor(); q.GetType() == fsmpb.MonitorType_EVERYTHING && h.N(5) > 0 {
				q.Device, q.Call = "", 0
			}
		}
	case *fsmpb.Command_ClaimLink:
		k.ClaimLink.Switch, k.ClaimLink.Link, k.ClaimLink.Term = "pbx", linkPool[h.N(2)], DataOf(s).Term
	case *fsmpb.Command_PutLink:
		if k.PutLink.Link != nil && h.N(10) > 0 {
			k.PutLink.Link.Disabled = false
		}
	case *fsmpb.Command_LinkReport:
		if sw, ok := DataOf(s).Switches.Get("pbx"); ok {
			k.LinkReport.Link, k.LinkReport.Epoch, k.LinkReport.OldEpoch = sw.Link, sw.Epoch, 0
			k.LinkReport.Up = h.N(5) > 0
			if h.N(2) == 0 {
				k.LinkReport.OldEpoch = sw.Epoch - min(sw.Epoch, 1)
			}
		}
	case *fsmpb.Command_SwitchReady:
		if sw, ok := DataOf(s).Switches.Get("pbx"); ok {
			k.SwitchReady.Switch, k.SwitchReady.Epoch = sw.Name, sw.Epoch
		}
	case *fsmpb.Command_IntentResolved:
		if x := pick(h, DataOf(s).Intents); x != nil {
			k.IntentResolved.Intent = x.Id
		}
	case *fsmpb.Command_OpenSession:
		k.OpenSession.Switch, k.OpenSession.LifeMs = "pbx", 0
		if x := pick(h, DataOf(s).Sessions); x != nil && h.N(2) == 0 { // a client of the same name
			k.OpenSession.Identity, k.OpenSession.Own, k.OpenSession.Since = x.Identity, 0, 0
			if h.N(2) == 0 {
				k.OpenSession.Gone = []uint64{x.Attachment}
			}
		}
	case *fsmpb.Command_AttachSession:
		if x := pick(h, DataOf(s).Sessions); x != nil {
			k.AttachSession.Session = x.Id
		}
	case *fsmpb.Command_DetachSession:
		if x := pick(h, DataOf(s).Sessions); x != nil {
			k.DetachSession.Session, k.DetachSession.Attachment = x.Id, x.Attachment
		}
	case *fsmpb.Command_SessionProgress:
		k.SessionProgress.Items = nil
		for x := range s.Sessions() {
			k.SessionProgress.Items = append(k.SessionProgress.Items, &fsmpb.SessionProgress_Item{
				Session: x.Id, Attachment: x.Attachment, Position: DataOf(s).Feed.Last().Proto()})
		}
	case *fsmpb.Command_EndSession:
		k.EndSession.Session = 0
		if x := pick(h, DataOf(s).Sessions); x != nil && h.N(6) == 0 {
			k.EndSession.Session = x.Id
		}
	case *fsmpb.Command_Expire:
		if d, ok := fsm.NextDeadline(h.M.View()); ok {
			k.Expire.Kind, k.Expire.Key, k.Expire.DueMs = d.Kind, d.Key, d.DueMs
		}
	case *fsmpb.Command_DeleteSwitch, *fsmpb.Command_DeleteLink, *fsmpb.Command_DeleteDevices, *fsmpb.Command_Recover:
		if h.N(8) > 0 {
			c.Kind = &fsmpb.Command_Expire{Expire: new(fsmpb.Expire)}
			h.bend(c)
		}
	case *fsmpb.Command_SignOns:
		for _, i := range k.SignOns.Items {
			i.Site = sitePool[h.N(len(sitePool))]
		}
	case *fsmpb.Command_NodesReached:
		k.NodesReached.Term = DataOf(s).Term
	case *fsmpb.Command_LinkedSites:
		k.LinkedSites.Term, k.LinkedSites.Sites = DataOf(s).Term, sitePool[h.N(len(sitePool)):]
	case *fsmpb.Command_PutDevices:
		for _, d := range k.PutDevices.Devices {
			d.ServiceFrom = fsmpb.ServiceFrom(h.N(3))
		}
	case *fsmpb.Command_ChangeAlarms:
		k.ChangeAlarms.Term = DataOf(s).Term
		if x := pick(h, DataOf(s).Alarms); x != nil {
			k.ChangeAlarms.Clear = append(k.ChangeAlarms.Clear, x.Id)
			k.ChangeAlarms.Told = append(k.ChangeAlarms.Told, &fsmpb.Alarm{Id: x.Id, Told: uint32(h.N(3))})
		}
	case *fsmpb.Command_Subscribe:
		if n, ok := DataOf(s).Nodes.First(); ok {
			k.Subscribe.Node = n.Id
		}
		for _, x := range k.Subscribe.Items {
			x.Switch, x.Backlog = "pbx", uint32(h.N(100))
		}
	case *fsmpb.Command_WebhookProgress:
		if w, ok := DataOf(s).Webhooks.First(); ok {
			k.WebhookProgress = &fsmpb.Webhook{Name: w.Name, Switch: w.Switch, Position: w.Position + uint64(h.N(3)), Term: DataOf(s).Term}
		}
	case *fsmpb.Command_Restore:
		k.Restore.Switch, k.Restore.Tokens = "pbx", nil
	case *fsmpb.Command_KeyedRequest:
		k.KeyedRequest.Switch, k.KeyedRequest.Client, k.KeyedRequest.AskedMs = "pbx", "crm", h.Now-int64(h.N(12_000))
	case *fsmpb.Command_PutSettings:
		k.PutSettings.Settings = &fsmpb.Settings{FeedRecords: 1024 + uint32(h.N(100)), Sessions: 8, MonitorsPerSession: 20, Intents: 20}
	}
}

// bendFact makes a fact about what the link may well be talking of.
func (h *History) bendFact(f *fsmpb.Fact, l *fsmpb.Link) {
	s := h.M.View()
	switch k := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		for d := range s.Unwatched(l.Switch) {
			k.Monitor.Device = d.Id
			k.Monitor.Up = d.Monitors > 0 && h.N(5) > 0
			k.Monitor.Unanswered = !k.Monitor.Up && h.N(2) > 0
			break
		}
	case *fsmpb.Fact_DeviceSnapshot:
		k.DeviceSnapshot.CallsKnown = h.N(5) > 0
		k.DeviceSnapshot.Began = l.LastOrdinal - min(l.LastOrdinal, uint64(h.N(3)))
		for d := range s.Unverified(l.Switch) {
			k.DeviceSnapshot.Device = d.Id
			break
		}
	case *fsmpb.Fact_Outcome:
		if i := pick(h, Data(h.M).Intents); i != nil {
			k.Outcome.Intent = i.Id
		}
	case *fsmpb.Fact_RouteEnded:
		if r := pick(h, Data(h.M).Routes); r != nil {
			k.RouteEnded.SwitchRoute = r.SwitchRoute
		}
	case *fsmpb.Fact_RouterUp:
		if r := pick(h, Data(h.M).Registrations); r != nil {
			k.RouterUp.Device = r.Device
		}
	case *fsmpb.Fact_Call:
		if h.N(10) > 0 {
			k.Call.Type = fsmpb.EventType(1 + h.N(19))
		}
		if h.N(4) > 0 {
			device := devicePool[h.N(4)]
			k.Call.Subject = &fsmpb.SwitchConn{Call: callPool[h.N(len(callPool))], Device: device}
			k.Call.Device = &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device}
			k.Call.Via = devicePool[h.N(4)]
			if h.N(2) == 0 {
				k.Call.Via = device
			}
		}
	}
}

// pick chooses one of a table's objects.
func pick[V state.Row](h *History, t state.Table[uint64, V]) (none V) {
	if t.Len() == 0 {
		return none
	}
	return slices.Collect(t.Values())[h.N(t.Len())]
}

// Fill gives the fields of a message random values.
func (h *History) Fill(m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if o := f.ContainingOneof(); o != nil {
			if f.Index() == o.Fields().Get(0).Index() {
				one := o.Fields().Get(h.N(o.Fields().Len()))
				m.Set(one, h.value(m, one, depth))
			}
			continue
		}
		if depth > 5 || h.N(4) == 0 && f.Kind() == protoreflect.MessageKind {
			continue
		}
		if f.IsList() {
			l := m.Mutable(f).List()
			for range h.N(3) {
				if f.Kind() == protoreflect.MessageKind {
					v := l.NewElement()
					h.Fill(v.Message(), depth+1)
					l.Append(v)
				} else if f == restoredCalls {
					c := new(fsmpb.CallRecord)
					h.Fill(c.ProtoReflect(), depth+1)
					l.Append(protoreflect.ValueOfBytes(state.AppendEncoded(nil, c)))
				} else {
					l.Append(h.scalar(f))
				}
			}
			continue
		}
		m.Set(f, h.value(m, f, depth))
	}
}

// restoredCalls is a field whose bytes are messages.
var restoredCalls = new(fsmpb.Restore).ProtoReflect().Descriptor().Fields().ByName("calls")

func (h *History) value(m protoreflect.Message, f protoreflect.FieldDescriptor, depth int) protoreflect.Value {
	if f.Kind() != protoreflect.MessageKind {
		return h.scalar(f)
	}
	v := m.NewField(f)
	h.Fill(v.Message(), depth+1)
	return v
}

func (h *History) scalar(f protoreflect.FieldDescriptor) protoreflect.Value {
	of := func(pool []string) protoreflect.Value { return protoreflect.ValueOfString(pool[h.N(len(pool))]) }
	switch f.Kind() {
	case protoreflect.StringKind:
		if h.N(25) == 0 {
			return of(wildPool)
		}
		switch name := string(f.Name()); {
		case name == "switch":
			return of(switchPool)
		case name == "link":
			return of(linkPool)
		case name == "call", name == "calls", name == "switch_route":
			return of(callPool)
		case slices.Contains([]string{"device", "via", "id", "destination", "devices", "aliases", "redirections"}, name):
			return of(devicePool)
		case name == "cause":
			return of([]string{"normal", "newCall", "consultation", "remainsInQueue"})
		}
		return of(wildPool)
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(h.N(2) == 0)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(h.N(f.Enum().Values().Len() + 1)))
	case protoreflect.BytesKind:
		return protoreflect.ValueOfBytes([]byte(wildPool[h.N(len(wildPool))]))
	case protoreflect.Int32Kind:
		return protoreflect.ValueOfInt32(int32(h.N(5000) - 10))
	case protoreflect.Int64Kind, protoreflect.Sint64Kind:
		return protoreflect.ValueOfInt64(int64(h.N(60_000) - 10))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(h.N(8)))
	}
	if h.N(40) == 0 {
		return protoreflect.ValueOfUint64(1<<64 - 1 - uint64(h.N(2)))
	}
	return protoreflect.ValueOfUint64(uint64(h.N(24)))
}

// Run makes and applies n entries and returns their data. An entry that stops
// the machine is an error of the machine or of this generator.
func (h *History) Run(n int) ([][]byte, error) {
	var log [][]byte
	for i := range n {
		e := h.Entry()
		if i == 0 {
			e = h.SetUp()
		}
		data, err := proto.MarshalOptions{Deterministic: true}.Marshal(e)
		if err != nil {
			return log, err
		}
		log = append(log, data)
		if _, err := h.M.Apply(uint64(i+1), TermAt(i), data); err != nil {
			return log, err
		}
	}
	return log, nil
}

// TermAt is the term of the entry at i: leaders change every 300 entries.
func TermAt(i int) uint64 { return 1 + uint64(i/300) }

// Deterministic encodes as the state does.
var Deterministic = proto.MarshalOptions{Deterministic: true}
