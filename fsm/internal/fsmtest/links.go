package fsmtest

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Deliver applies a call event that the switch delivers until it is answered.
func (r *Rig) Deliver(event string, part uint32, line string) {
	r.Helper()
	r.Fact(&fsmpb.Fact{Event: event, Part: part, Body: &fsmpb.Fact_Call{Call: r.Parse(line)}})
}

// Raise lets the cluster be at a feature level.
func (r *Rig) Raise(level uint32) { Data(r.M).Level = level }

// Inherit claims link one and commits an inheritance as the epoch's first fact. between runs
// after the claim.
func (r *Rig) Inherit(h *fsmpb.Inheritance, between func()) {
	r.Helper()
	res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "one", Node: "n2", Term: 1}}})
	r.Link, r.Epoch, r.Ordinal = "one", res[0].ID, 0
	if between != nil {
		between()
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: h}})
	CheckRestored(r.T, r.M)
}

// Lingering sets the option of the switch.
func (r *Rig) Lingering(value string) *Rig {
	r.Helper()
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
		Name: "pbx", Settings: []*fsmpb.Option{{Name: "linger", Value: value}},
	}}}})
	return r
}

// Down loses the link.
func (r *Rig) Down() *Rig {
	r.Helper()
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: r.Link, Epoch: r.Epoch, Reason: "cut"}}})
	return r
}

// Pass lets time pass, and every deadline that falls due.
func (r *Rig) Pass(ms int64) *Rig {
	r.Helper()
	r.Now += ms
	for {
		d, ok := fsm.NextDeadline(Live(r.M))
		if !ok || d.DueMs > r.Now {
			return r
		}
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
}

func (r *Rig) Send(f *fsmpb.Fact) fsm.Result {
	r.Helper()
	return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})[0]
}

// Fact applies the next fact of the link that drives the switch.
func (r *Stand) Fact(f *fsmpb.Fact) {
	r.T.Helper()
	l := r.Link()
	f.Link, f.Epoch, f.Ordinal = l.Name, l.Epoch, l.LastOrdinal+1
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

const (
	Talking = fsmpb.ConnectionState_CONNECTED
	Ringing = fsmpb.ConnectionState_ALERTING
	Held    = fsmpb.ConnectionState_HOLD
)

// Takeover lets another leader claim the second link, and brings the devices up.
func (r *Stand) Takeover(devices ...string) {
	r.T.Helper()
	r.Term++
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l2", Node: "n2", Term: r.Term}}})
	for _, d := range devices {
		r.Monitored(d)
	}
}

// Due applies one entry with what the leader would put into it, and says what passed.
func (r *Stand) Due() (kinds []fsmpb.DeadlineKind) {
	r.T.Helper()
	var cs []*fsmpb.Command
	for _, d := range fsm.Due(r.M.View(), r.Now) {
		kinds = append(kinds, d.Kind)
		cs = append(cs, &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	r.Apply(cs...)
	return kinds
}
