package xsiviews

// levelGradedCauses is the first feature level at which an event waits longer for a certain cause, and a late or lost
// cause is reported. Below it, all nodes must order events as release 0.18 does.
const levelGradedCauses = 19

func (vs *Views) gradesCauses() bool { return vs.o.State.Level() >= levelGradedCauses }

// level18Causes keeps only the first cause that is known to be missing, and treats it as Possible.
func level18Causes(causes []Cause) []Cause {
	for _, c := range causes {
		if c.Certainty() >= Possible {
			return []Cause{{c.Device, func() Certainty { return min(c.Certainty(), Possible) }}}
		}
	}
	return nil
}
