package cstaserver

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
	"github.com/prometheus/client_golang/prometheus"
)

// Every type that a filter names has an event, and the other way round.
func TestFilterBitsAndEvents(t *testing.T) {
	for _, b := range filterBit {
		if !slices.ContainsFunc([]*fsmpb.Record{
			{Kind: &fsmpb.Record_Call{Call: &fsmpb.CallChange{Type: b.event}}},
			{Kind: &fsmpb.Record_Agent{Agent: &fsmpb.AgentChange{Type: b.event}}},
			{Kind: &fsmpb.Record_Feature{Feature: &fsmpb.FeatureChange{Type: b.event}}},
		}, func(r *fsmpb.Record) bool { return cstamap.Event(r) != nil }) {
			t.Errorf("%v has a filter bit and no event", b.event)
		}
		only := csta.MonitorFilter{Groups: csta.GroupCallControl, Present: b.bit, Set: b.bit}
		if got := passing(&only, FilteredOut); got != passAll&^(1<<b.event) {
			t.Errorf("%v filtered out: %x", b.event, got)
		}
		if got := passing(&only, Wanted); got != 1<<b.event|unread {
			t.Errorf("%v wanted: %x", b.event, got)
		}
	}
	named := 0
	for n := range fsmpb.EventType_name {
		if t := fsmpb.EventType(n); t != fsmpb.EventType_EVENT_UNKNOWN && unread&(1<<t) == 0 {
			named++
		}
	}
	if named != len(filterBit) {
		t.Errorf("%d types of event, %d filter bits", named, len(filterBit))
	}
}

// crowd is the connection list of 60 parties with long names, one of which comes
// from another call.
func manyConnections(letters int) (list []*fsmpb.NewConnection) {
	for i := range 60 {
		who := strings.Repeat("d", letters) + decimal(uint64(i))
		list = append(list, &fsmpb.NewConnection{Call: 7, Device: who, OldCall: 7, OldDevice: who, Endpoint: party(who)})
	}
	list[0].OldCall = 8
	return list
}

// The answer to a request that was obeyed is never that it failed, however long
// the list in it is.
func TestLongAnswers(t *testing.T) {
	for name, x := range map[string]struct {
		letters       int
		has, has2, no string
	}{
		"short": {10, "<oldConnection><callID>7</callID>", "<endpoint>", "CSTAErrorCode"},
		"long":  {140, "<oldConnection><callID>8</callID>", "<endpoint>", "<oldConnection><callID>7</callID>"},
		"more":  {200, "<oldConnection><callID>8</callID>", "<newConnection>", "<endpoint>"},
		"most":  {600, "<conferenceCall>", "</ConferenceCallResponse>", "<connections>"},
	} {
		t.Run(name, func(t *testing.T) {
			c := alone(prometheus.NewRegistry())
			c.requestDone(3, &fsmpb.RequestDone{Result: fsmpb.OutcomeResult_DONE, Request: &fsmpb.Request{Service: fsmpb.Service_CONFERENCE_CALL},
				Connection: &fsmpb.Conn{Call: 7, Device: "1000"}, Connections: manyConnections(x.letters)})
			got := string(c.Out)
			if len(got) > csta.MaxSend || !strings.Contains(got, x.has) || !strings.Contains(got, x.has2) || strings.Contains(got, x.no) {
				t.Errorf("%d octets: %.600s", len(got), got)
			}
		})
	}
}

// An event that is too long for a frame goes without what makes it so.
func TestLongEvents(t *testing.T) {
	long := []byte(strings.Repeat("x", 20000))
	for name, x := range map[string]struct {
		change  *fsmpb.CallChange
		without string
		with    string
	}{
		"private data": {&fsmpb.CallChange{Private: append([]byte("\x12\xa0\x9c\x01"), long...), Data: &fsmpb.CallData{Correlator: []byte{1}}}, "privateData", "correlatorData"},
		"user data":    {&fsmpb.CallChange{Data: &fsmpb.CallData{UserData: long, Correlator: []byte{1}}}, "userData", "correlatorData"},
		"correlator":   {&fsmpb.CallChange{Data: &fsmpb.CallData{Correlator: long}}, "correlatorData", "cause"},
		"connections":  {&fsmpb.CallChange{Connections: manyConnections(140), Data: &fsmpb.CallData{UserData: []byte{1}}}, "<oldConnection><callID>7</callID>", "<oldConnection><callID>8</callID>"},
		"endpoints":    {&fsmpb.CallChange{Connections: manyConnections(200)}, "<endpoint>", "<newConnection>"},
		"linkage":      {&fsmpb.CallChange{Linkage: "<broken", Data: &fsmpb.CallData{UserData: []byte{1}}}, "callLinkageData", "userData"},
	} {
		t.Run(name, func(t *testing.T) {
			n := &node{t: t, counts: prometheus.NewRegistry()}
			c := alone(n.counts)
			x.change.Type, x.change.Call, x.change.Device = fsmpb.EventType_DELIVERED, 1, "1000"
			if x.change.Connections != nil {
				x.change.Type = fsmpb.EventType_CONFERENCED
			}
			r := &fsmpb.Record{Kind: &fsmpb.Record_Call{Call: x.change}}
			e := c.encode(r).xml
			if e == nil {
				t.Fatal("no event")
			}
			got := string(e.Append(nil, "1", "", false))
			if len(got) > csta.MaxSend || strings.Contains(got, x.without) || !strings.Contains(got, x.with) {
				t.Errorf("%d octets: %.300s", len(got), got)
			}
			if n.counted("events_cut_total", "") != 1 {
				t.Error("not counted")
			}
		})
	}
}
