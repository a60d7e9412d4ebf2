package links

// BrokenAssumption is a recent measurement on a link that contradicts an assumption of the guarantees
// about the switch, or a driver's advice.
type BrokenAssumption struct {
	Name   string // event_order, response_order or monitor_lag, or the name of a driver.Advice
	Text   string // completes "the switch ..."
	Remedy string
}

// BrokenAssumptions lists those of this node's connection of a link.
func (m *Manager) BrokenAssumptions(link string) (all []BrokenAssumption) {
	l := m.link(link)
	if l == nil {
		return nil
	}
	c := l.shown().current.Load()
	if c == nil {
		return nil
	}
	for _, x := range c.proof.Violations(m.o.Replica.View()) {
		all = append(all, BrokenAssumption(x))
	}
	if adviser := c.conn.Abilities().Adviser; adviser != nil {
		for _, x := range adviser.Advice() {
			all = append(all, BrokenAssumption(x))
		}
	}
	return all
}
