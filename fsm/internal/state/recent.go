package state

import "github.com/holdline/holdline/fsm/fsmpb"

// recentDevices remembers the last searches for devices, also those that found none. Every stage of a
// fact looks up the same few parties. A nil one remembers nothing.
type recentDevices struct {
	entries [4]recentDevice
	next    int
}

type recentDevice struct {
	sw, id string
	device *fsmpb.Device
}

func (r *recentDevices) find(sw, id string) *recentDevice {
	for i := 0; r != nil && i < len(r.entries); i++ {
		if e := &r.entries[i]; e.id == id && e.sw == sw {
			return e
		}
	}
	return nil
}

func (r *recentDevices) get(sw, id string) (d *fsmpb.Device, known bool) {
	if e := r.find(sw, id); e != nil {
		return e.device, true
	}
	return nil, false
}

func (r *recentDevices) add(sw, id string, d *fsmpb.Device) {
	if r != nil {
		r.entries[r.next], r.next = recentDevice{sw, id, d}, (r.next+1)%len(r.entries)
	}
}

// update notes that a device has changed, or with nil that it was deleted.
func (r *recentDevices) update(sw, id string, d *fsmpb.Device) {
	if e := r.find(sw, id); e != nil {
		e.device = d
	}
}
