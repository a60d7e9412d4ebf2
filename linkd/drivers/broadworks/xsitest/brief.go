package xsitest

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Brief describes a fact in a few words, or returns "" for one without a body.
func Brief(f *fsmpb.Fact) string {
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		e := b.Call
		var s strings.Builder
		s.WriteString(fmt.Sprintf("%s %s/%s", Word(e.Type), e.Subject.Call, e.Subject.Device))
		for _, x := range []struct {
			name  string
			party *fsmpb.Party
		}{{"calling", e.Calling}, {"called", e.Called}, {"last", e.LastRedirection}, {"to", e.NewDestination}, {"other", e.Other}} {
			if x.party.GetId() != "" {
				s.WriteString(" " + x.name + "=" + x.party.Id)
			}
		}
		if e.SecondaryOld != nil {
			s.WriteString(" second=" + e.SecondaryOld.Call)
		}
		for _, i := range e.Connections {
			s.WriteString(fmt.Sprintf(" %s/%s<%s", i.NewConnection.GetCall(), i.NewConnection.GetDevice(), i.OldConnection.GetCall()))
			if i.HasState {
				s.WriteString(map[fsmpb.ConnectionState]string{fsmpb.ConnectionState_NULL: "-", fsmpb.ConnectionState_STATE_UNKNOWN: "?"}[i.State])
			}
		}
		if e.Message != "" {
			s.WriteString(" message=" + e.Message + " " + e.Cause)
		}
		if e.RenamedFrom != "" {
			s.WriteString(" was=" + e.RenamedFrom)
		}
		return s.String()
	case *fsmpb.Fact_Agent:
		return Word(b.Agent.Type) + " " + b.Agent.Device
	case *fsmpb.Fact_Feature:
		s := fmt.Sprintf("%s %s %v", Word(b.Feature.Type), b.Feature.Device, b.Feature.On)
		if x := b.Feature.Forward; x != nil {
			s += " " + x.Type + " " + x.Destination
		}
		return s
	case *fsmpb.Fact_DeviceSnapshot:
		var s strings.Builder
		s.WriteString("snapshot " + b.DeviceSnapshot.Device)
		for _, c := range b.DeviceSnapshot.Calls {
			s.WriteString(fmt.Sprintf(" %s:%s:%s", c.Call, strings.ToLower(strings.TrimSuffix(c.State.String(), "_STATE")), c.Far.GetId()))
			for _, p := range c.Parties {
				s.WriteString("+" + p.Device)
			}
			for _, t := range c.Joined {
				s.WriteString("=" + t)
			}
			if c.NoControl {
				s.WriteString("!")
			}
		}
		return s.String()
	case *fsmpb.Fact_Monitor:
		return fmt.Sprintf("monitor %s up=%v ended=%v", b.Monitor.Device, b.Monitor.Up, b.Monitor.Ended)
	case *fsmpb.Fact_Lost:
		return strings.TrimSpace("lost " + b.Lost.Device)
	}
	return ""
}

// Word returns the name of an event type, as Brief writes it.
func Word(t fsmpb.EventType) string {
	return strings.ToLower(strings.TrimSuffix(strings.ReplaceAll(t.String(), "_", ""), "EVENT"))
}
