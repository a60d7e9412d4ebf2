package signon

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// thirdPartyPrefix begins SignOn.By of a registration that a PBX has reported.
const thirdPartyPrefix = "pbx "

func isThirdParty(o *fsmpb.SignOn) bool { return strings.HasPrefix(o.By, thirdPartyPrefix) }

// owner returns a DN's site and service state. The site is that of the newest sign-on that counts. If none
// counts, the DN is out of service at the site of the newest one.
func (t *SignOns) owner(d *fsmpb.Device) (site string, service fsmpb.ServiceState) {
	if t.Level < state.LevelReachableSignOns {
		return t.legacyOwner(d)
	}
	all := slices.SortedStableFunc(t.SignOnsOf(d), byOrder)
	if len(all) == 0 {
		return "", fsmpb.ServiceState_SERVICE_OUT
	}
	for _, o := range slices.Backward(all) {
		if t.countsAt(d, o, o.Site) {
			return o.Site, fsmpb.ServiceState_IN_SERVICE
		}
		if o.FormerSite != "" && t.countsAt(d, o, o.FormerSite) {
			return o.FormerSite, fsmpb.ServiceState_IN_SERVICE
		}
	}
	return all[len(all)-1].Site, fsmpb.ServiceState_SERVICE_OUT
}

// countsAt reports whether a sign-on keeps its DN in service at a site.
func (t *SignOns) countsAt(d *fsmpb.Device, o *fsmpb.SignOn, site string) bool {
	switch {
	case d.ServiceFrom == fsmpb.ServiceFrom_FROM_CLIENT: // a client has the Grace time to move to another node
		return t.Island == nil || !t.CutOff(site)
	case isThirdParty(o): // its calls bypass the nodes
		return !t.CutOff(site) || t.hasLinkFor(d.Switch, site)
	case o.Node != "": // its calls pass through that node
		proxy, isMember := t.Nodes.Get(o.Node)
		return isMember && !proxy.CutOff
	default: // it was proxied below LevelReachableSignOns, by an unknown node of the site
		return !t.CutOff(site)
	}
}

// hasLinkFor reports whether a switch has a working link at a site, or one that may be at any site.
func (t *SignOns) hasLinkFor(sw, site string) bool {
	s := t.Switches.At(sw)
	return t.LinkedAt(s, site) || t.LinkedAt(s, state.AnySite)
}
