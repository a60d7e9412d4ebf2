package servers

import (
	"cmp"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"google.golang.org/protobuf/proto"
)

// Prefix qualifies the call IDs, event IDs, route IDs and note keys of one server.
type Prefix string

// PrefixOf returns the prefix of a link's server.
func PrefixOf(link string) Prefix { return Prefix(link + fsm.ServerSeparator) }

// Add qualifies an ID, unless it is empty.
func (p Prefix) Add(id string) string {
	if id == "" {
		return ""
	}
	return string(p) + id
}

// Cut undoes Add, and reports whether the ID is this server's.
func (p Prefix) Cut(qualified string) (string, bool) { return strings.CutPrefix(qualified, string(p)) }

// end returns the first text that sorts behind all of the server's IDs.
func (p Prefix) end() string { return string(p[:len(p)-1]) + string(rune(p[len(p)-1]+1)) }

// Qualify returns a copy of a server's fact with the switch's IDs. Drivers share messages among facts.
func Qualify(link string, f *fsmpb.Fact) *fsmpb.Fact {
	f = proto.CloneOf(f)
	f.Server = link
	p := PrefixOf(link)
	for _, id := range idsIn(f) {
		*id = p.Add(*id)
	}
	if list := f.GetFollowed(); list != nil {
		list.From, list.Before = string(p)+list.From, cmp.Or(p.Add(list.Before), p.end())
	}
	return f
}

// idList collects the places of a fact that hold IDs.
type idList []*string

func (l *idList) add(ids ...*string) { *l = append(*l, ids...) }

func (l *idList) addAll(ids []string) {
	for i := range ids {
		l.add(&ids[i])
	}
}

func (l *idList) addConnections(items []*fsmpb.ListItem, connections ...*fsmpb.SwitchConn) {
	for _, item := range items {
		connections = append(connections, item.NewConnection, item.OldConnection)
	}
	for _, x := range connections {
		if x != nil {
			l.add(&x.Call)
		}
	}
}

func idsIn(f *fsmpb.Fact) idList {
	l := idList{&f.Event}
	for _, n := range f.Notes {
		l.add(&n.Key)
	}
	switch k := f.Body.(type) {
	case *fsmpb.Fact_Call:
		l.add(&k.Call.Linkage, &k.Call.RenamedFrom)
		l.addConnections(k.Call.Connections, k.Call.Subject, k.Call.SecondaryOld)
		if k.Call.Course != nil {
			l.add(&k.Call.Course.Into)
		}
	case *fsmpb.Fact_DeviceSnapshot:
		for _, call := range k.DeviceSnapshot.Calls {
			l.add(&call.Call, &call.Linkage)
			l.addAll(call.Joined)
		}
	case *fsmpb.Fact_Followed:
		l.addAll(k.Followed.Calls)
	case *fsmpb.Fact_Outcome:
		l.add(&k.Outcome.Linkage)
		l.addConnections(k.Outcome.Connections, k.Outcome.Connection)
	case *fsmpb.Fact_RouteRequested:
		l.add(&k.RouteRequested.SwitchRoute)
		l.addConnections(nil, k.RouteRequested.Call)
	case *fsmpb.Fact_RouteEnded:
		l.add(&k.RouteEnded.SwitchRoute)
	case *fsmpb.Fact_Dialog:
		l.add(&k.Dialog.Call)
	}
	return l
}

// Request returns a copy of an order with the server's own IDs. Another server's stay qualified, and match nothing.
func (p Prefix) Request(o *driver.Request) *driver.Request {
	own := *o
	own.Params, own.First, own.Second = proto.CloneOf(o.Params), proto.CloneOf(o.First), proto.CloneOf(o.Second)
	ids := idList{&own.Params.SwitchRoute}
	ids.addConnections(nil, own.First, own.Second)
	for _, id := range ids {
		*id, _ = p.Cut(*id)
	}
	return &own
}

func reportFact(link string, r *fsmpb.ServerReport) *fsmpb.Fact {
	return &fsmpb.Fact{Server: link, Body: &fsmpb.Fact_ServerReport{ServerReport: r}}
}

// memberSink is the driver.Sink of one member.
type memberSink struct {
	c *Conn
	m *member
}

func (s memberSink) Submit(f *fsmpb.Fact) {
	if f.GetMonitor() != nil || s.c.withholds(s.m, f.GetOutcome()) {
		return
	}
	f = Qualify(s.m.link, f)
	driver.MarkReceived(time.Now(), f)
	s.c.WithEventLock(func() {
		s.c.beforeFact(s.m)
		if snapshot := f.GetDeviceSnapshot(); snapshot != nil {
			snapshot.Began = s.c.LastOrdinal() // only other servers' facts can have come since
		}
		s.c.Emit(f)
	})
}

func (s memberSink) LastOrdinal() (ordinal uint64) {
	s.c.WithEventLock(func() { ordinal = s.c.LastOrdinal() })
	return ordinal
}

func (s memberSink) AfterApplied(f func(applied bool)) {
	s.c.WithEventLock(func() { s.c.Sink.AfterApplied(f) })
}

// SubmitRaw implements driver.Sink. It needs every event as a fact.
func (memberSink) SubmitRaw(driver.RawEvent) bool { return false }
