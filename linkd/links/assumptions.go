package links

// BrokenAssumption is a recent measurement on a link that contradicts an assumption of the guarantees
// about the switch.
type BrokenAssumption struct {
	Name   string // event_order, response_order or monitor_lag
	Text   string // completes "the switch ..."
	Remedy string
}

// BrokenAssumptions lists those of this node's connection of a link.
func (m *Manager) BrokenAssumptions(link string) (all []BrokenAssumption) {
	l := m.link(link)
	if l == nil {
		return nil
	}
	l.mu.Lock()
	v, open := l.vitals, l.conn != nil
	l.mu.Unlock()
	if open {
		for _, x := range v.proof.Violations(m.o.Replica.View()) {
			all = append(all, BrokenAssumption(x))
		}
	}
	return all
}
