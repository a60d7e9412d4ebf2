package sim

import (
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The stations of a script. They never act by themselves.
const stationA, stationB, stationC = "1903", "1904", "1905"

// requestLimit is how long a Cue waits for its request.
const requestLimit = 20 * time.Second

// Cue is a step of a script: moves that the switch makes together, after those of the previous Cue.
type Cue struct {
	// At is the earliest time within the episode, in milliseconds.
	At int
	// Before delays the moves until the switch is about to execute this service for the Device.
	Before, Device string
	Moves          []model.Move
}

// pendingCue is a Cue that waits for its request.
type pendingCue struct {
	Cue
	done chan struct{}
}

// playScript fails the run unless every move is made.
func (d *domain) playScript() {
	began := time.Now()
	for _, c := range d.o.Script {
		time.Sleep(time.Until(began.Add(time.Duration(c.At) * time.Millisecond)))
		if c.Before == "" {
			d.pbx.Locked(func() { d.makeMoves(c) })
			continue
		}
		done := make(chan struct{})
		d.pbx.Locked(func() { d.cue = &pendingCue{c, done} })
		select {
		case <-done:
		case <-time.After(requestLimit):
			d.w.fail("script: the switch received no %s for %s", c.Before, c.Device)
			return
		}
	}
}

// triggerCue makes the moves that wait for a request. The caller holds the switch.
func (d *domain) triggerCue(r *host.Request) {
	if c := d.cue; c != nil && r.Service == c.Before && slices.Contains(r.Devices, c.Device) {
		d.cue = nil
		d.makeMoves(c.Cue)
		close(c.done)
	}
}

// makeMoves makes the moves of a Cue. The caller holds the switch.
func (d *domain) makeMoves(c Cue) {
	for _, move := range c.Moves {
		if _, err := d.pbx.Model.Do(move); err != nil {
			d.w.fail("script: %v", err)
		}
		d.pbx.Tell() // which frees the ID of a cleared call
	}
}
