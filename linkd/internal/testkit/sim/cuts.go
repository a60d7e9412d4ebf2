package sim

import (
	"context"
	"strings"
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

// servable reports whether a three-node cluster has to keep serving through a cut, without losing
// an event: a node that may lead still reaches both the switch and another node.
func (m *machine) servable(variant int) bool {
	for i, node := range m.ends() {
		pbx, peers := true, 0
		for bit, p := range paths {
			switch open := variant>>bit&1 == 0; {
			case p == [2]int{i, theSwitch}:
				pbx = open
			case open && p[1] != theSwitch && (p[0] == i || p[1] == i):
				peers++
			}
		}
		if pbx && peers > 0 && node != m.w.witness() && (!m.w.o.Island || node == m.w.machines[0]) {
			return true
		}
	}
	return false
}

// witness returns the machine that is drained and has no path to the switch, or nil.
func (w *world) witness() *machine {
	if !w.o.Witness {
		return nil
	}
	return w.machines[len(w.machines)-1]
}

// crossed reports whether the client's complaint is what an island allows: sessions do not
// survive its forming and healing.
func (w *world) crossed(complaint string) bool {
	return w.o.Island && strings.Contains(complaint, "had cross reference ID")
}
