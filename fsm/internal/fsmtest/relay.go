package fsmtest

import (
	"fmt"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

func NewRelayRig(t *testing.T, devices ...string) *Rig {
	r := NewRig(t, devices...)
	r.Raise(state.LevelRelay)
	return r.SetRelay(true)
}

func (r *Rig) SetRelay(on bool) *Rig {
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
		Name: "pbx", Settings: []*fsmpb.Option{{Name: "relay", Value: fmt.Sprint(on)}},
	}}}})
	return r
}

// Copies is say for events that carry their message.
func (r *Rig) Copies(lines string) *Rig {
	r.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		e := r.Parse(strings.TrimSpace(line))
		v := &fsmpb.Verbatim{Text: []byte(e.Subject.Device), Calls: []string{e.Subject.Call}}
		if e.SecondaryOld != nil {
			v.Calls = append(v.Calls, e.SecondaryOld.Call)
		}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: v})
	}
	return r
}

// Failover claims the other link, whose monitors start after a gap.
func (r *Rig) Failover(devices ...string) *Rig {
	r.Claim("two")
	for _, d := range devices {
		r.Change(d, func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: d, Up: true}}})
	}
	r.Seen()
	return r
}

// WantStreams compares the call events that CSTA clients get. An asterisk marks a synthesised
// one, and "model" one that comes from the call model.
func (r *Rig) WantStreams(lines string) *Rig {
	r.Helper()
	var want, got []string
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		want = append(want, strings.TrimSpace(line))
	}
	for _, rec := range r.Seen() {
		switch e, ch := rec.GetRelayed(), rec.GetRelayed().GetRebuilt(); {
		case ch != nil:
			got = append(got, fmt.Sprintf("%s: %s* %d/%s %s", e.Device, Words(e.Type.String()), ch.Call, ch.Device, StateWord(ch.State)))
		case e != nil:
			got = append(got, fmt.Sprintf("%s: %s %v/%s", e.Device, Words(e.Type.String()), e.Verbatim.GetIds(), e.Verbatim.GetText()))
		case rec.GetCall() != nil && !rec.ModelOnly:
			got = append(got, "model "+Brief(rec))
		}
	}
	if d := gocmp.Diff(want, got); d != "" {
		r.Errorf("streams (-want +got):\n%s", d)
	}
	return r
}

const (
	RelayedRinging = `
		100: Originated x/100 calling=100 called=200 local=connected
		100: Delivered x/200 calling=100 called=200 local=connected
		200: Delivered x/200 calling=100 called=200 local=alerting`
	RelayedTalking = RelayedRinging + `
		100: Established x/200 calling=100 called=200 local=connected
		200: Established x/200 calling=100 called=200 local=connected`
)
