package linktest

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

// Asterisk makes the simulated switch of a rig an Asterisk.
func Asterisk(o *switchsim.Options) { o.AMI.User = "cti" }

// AllInLine waits until every device is monitored and resynced.
func (r *Rig) AllInLine() {
	r.T.Helper()
	c := r.State().Counters()
	r.T.Logf("facts %d, twins %d, late %d, illegal %d, unsynced %d, found %d, stuck %d, ambiguous %d",
		c.Facts, c.Twins, c.LateFacts, c.Illegal, c.Unsynced, c.FoundCalls, c.StuckCleared, c.Ambiguous)
	if c.Unsynced+c.Illegal+c.Ambiguous != 0 {
		r.T.Error("not all was in line")
	}
}

// LoggedOn reports whether the state has an agent logged on at a device.
func (r *Rig) LoggedOn(device string) bool {
	d, _ := r.State().Device("sw", device)
	return slices.ContainsFunc(d.GetAgents(), (*fsmpb.Agent).GetLoggedOn)
}
