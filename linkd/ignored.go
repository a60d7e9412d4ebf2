package linkd

import (
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/provision"
	"github.com/holdline/holdline/transport/api/apipb"
)

// ignoredSettings reports switch settings without effect: each node its own, and the leader the cluster's.
func (d *Daemon) ignoredSettings() (out []*apipb.Finding) {
	v := d.node.Replica().View()
	for sw := range v.Switches() {
		for _, x := range provision.Ignored(v, sw, d.c.Files(sw.Name)) {
			if x.PerNode || d.node.Role().Leading() {
				out = append(out, operator.SettingIgnored.Finding(operator.OK, sw.Name+" "+x.Setting, x.Remedy, "reports that %s", x.Text))
			}
		}
	}
	for _, l := range d.shift.Load().links.Status() {
		if l.Outdated {
			out = append(out, operator.SettingIgnored.Finding(operator.OK, l.Name, "linkctl links restart "+l.Name,
				"still uses the settings from before the last apply for link %s of switch %s", l.Name, l.Switch))
		}
	}
	return out
}
