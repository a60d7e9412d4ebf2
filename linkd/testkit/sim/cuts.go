package sim

import (
	"context"
)

// Cuts is the number of variants of Cut. Each bit of a variant cuts one path among the target node
// A, the next two nodes B and C, and the switch.
const Cuts = 1 << len(paths)

// theSwitch stands for the switch in paths.
const theSwitch = 3

var paths = [...][2]int{{0, 1}, {0, 2}, {1, 2}, {0, theSwitch}, {1, theSwitch}, {2, theSwitch}}

// ends returns the three nodes of a cut that targets m.
func (m *machine) ends() (nodes [3]*machine) {
	for i, each := range m.w.machines {
		for j := range nodes {
			if each == m {
				nodes[j] = m.w.machines[(i+j)%len(m.w.machines)]
			}
		}
	}
	return nodes
}

func cutPaths(ctx context.Context, m *machine, variant int) {
	nodes := m.ends()
	ips := [...]string{nodes[0].ip, nodes[1].ip, nodes[2].ip, switchIP}
	var routes []route
	for bit, p := range paths {
		if variant>>bit&1 == 1 {
			routes = append(routes, both(ips[p[0]], ips[p[1]])...)
		}
	}
	defer m.w.net.cut(routes...)()
	<-ctx.Done()
}

// reachesSwitchAndPeer reports whether a cut leaves one of its three nodes a path to the switch and to another node.
func reachesSwitchAndPeer(variant, node int) bool {
	var reachesSwitch, reachesPeer bool
	for bit, p := range paths {
		if variant>>bit&1 == 1 || p[0] != node && p[1] != node {
			continue
		}
		if p[1] == theSwitch {
			reachesSwitch = true
		} else {
			reachesPeer = true
		}
	}
	return reachesSwitch && reachesPeer
}

func (o *Options) witnesses() int {
	if o.Witness {
		return 1
	}
	return 0
}

// witness returns the machine that is drained and has no path to the switch, or nil.
func (w *world) witness() *machine {
	if !w.o.Witness {
		return nil
	}
	return w.machines[len(w.machines)-1]
}
