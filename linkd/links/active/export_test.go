package active

import "github.com/holdline/holdline/fsm"

const StuckCallsGap = stuckCallsGap

type QuietParties = quietParties

// Devices returns the device of each connection in a switch's list.
func (q *quietParties) Devices(v *fsm.State, sw string, logMS int64) (devices []string) {
	for _, p := range q.of(v, sw, logMS) {
		devices = append(devices, p.device)
	}
	return devices
}
