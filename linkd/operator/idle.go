package operator

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm"
)

// whyIdle explains why no calls are reported for a switch, or for any switch if sw is
// empty. device optionally narrows it to one DN. It returns "" if events can be expected.
func whyIdle(v *fsm.State, sw, device string) string {
	var reasons []string
	found := false
	for s := range v.Switches() {
		if sw != "" && s.Name != sw {
			continue
		}
		found = true
		if why := switchIdle(v, s, device); why != "" {
			reasons = append(reasons, why)
		} else if device != "" {
			return ""
		}
	}
	switch {
	case !found && sw != "":
		return fmt.Sprintf("switch %q is not configured", sw)
	case !found:
		return "no switch is configured: add one with linkctl apply"
	}
	return strings.Join(reasons, "; ")
}

func switchIdle(v *fsm.State, s *fsm.Switch, device string) string {
	const remedy = "set monitor_all = true in its switch block and run linkctl apply, or connect a CTI client"
	if !s.LinkUp {
		return fmt.Sprintf("switch %s has no active link: see linkctl links", s.Name)
	}
	if d, ok := v.Device(s.Name, device); ok && !v.Reported(d) {
		if v.Wanted(d) {
			return fmt.Sprintf("switch %s has not accepted a monitor on %s: see linkctl dn show", s.Name, d.Id)
		}
		return fmt.Sprintf("%s is not monitored on switch %s: %s", d.Id, s.Name, remedy)
	}
	provisioned, wanted := false, false
	for d := range v.Devices(s.Name) {
		if v.Reported(d) {
			return ""
		}
		provisioned, wanted = provisioned || d.Provisioned, wanted || v.Wanted(d)
	}
	switch {
	case wanted:
		return fmt.Sprintf("switch %s has not accepted any monitor yet: see linkctl dn list", s.Name)
	case provisioned:
		return fmt.Sprintf("no DN of switch %s is monitored, so it reports no calls: %s", s.Name, remedy)
	case v.MonitorsAll(s):
		return fmt.Sprintf("switch %s has no provisioned DN to monitor: add DNs with linkctl dn import", s.Name)
	}
	return fmt.Sprintf("switch %s has no provisioned DN, and no client monitors one: add DNs with linkctl dn import, and set monitor_all = true", s.Name)
}

// whyNoRecords explains why a watch of a device may stay empty: records name a DN by its ID, and
// only external parties by anything else. It returns "" if device is empty or the ID of a DN.
func whyNoRecords(v *fsm.State, sw, device string) string {
	if device == "" {
		return ""
	}
	why := fmt.Sprintf("%s is not a known DN: see linkctl dn list", device)
	for s := range v.Switches() {
		switch d, ok := v.Device(s.Name, device); {
		case !ok || sw != "" && s.Name != sw:
		case d.Id == device:
			return ""
		default:
			why = fmt.Sprintf("%s is an alias: watch DN %s instead", device, d.Id)
		}
	}
	return why
}
