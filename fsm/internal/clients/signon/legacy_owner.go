package signon

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// legacyOwner is owner below LevelReachableSignOns: the newest sign-on decides, even if its site is
// partitioned.
func (t *SignOns) legacyOwner(d *fsmpb.Device) (site string, service fsmpb.ServiceState) {
	var newest *fsmpb.SignOn
	for o := range t.SignOnsOf(d) {
		if o.Order >= newest.GetOrder() {
			newest = o
		}
	}
	// A client has the Grace time to move to another node, after which its sign-on ends.
	graced := t.Level >= state.LevelNodeLoss && d.ServiceFrom == fsmpb.ServiceFrom_FROM_CLIENT && t.Island == nil
	if newest != nil && (graced || !t.CutOff(newest.Site)) {
		return newest.Site, fsmpb.ServiceState_IN_SERVICE
	}
	return newest.GetSite(), fsmpb.ServiceState_SERVICE_OUT
}
