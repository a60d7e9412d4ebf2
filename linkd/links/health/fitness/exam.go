package fitness

import "slices"

// Outcome is the verdict of an exam.
type Outcome int

// The outcomes.
const (
	// Undecided means that responses are still due.
	Undecided Outcome = iota
	// Passed means that the switch has started a monitor.
	Passed
	// Contended means that another link's monitor is in the way. The switch knows that, so the link reaches it.
	Contended
	// Inconclusive means that no monitor has started, but that the devices, limits or rights explain it.
	Inconclusive
	// Unfit means that the link has failed.
	Unfit
)

// Device is one device of an exam.
type Device struct {
	ID string
	// Accepted is true if the switch has accepted a monitor on it before, on any link.
	Accepted bool
	Response Response
	// MaybeOccupied is true if the active link's monitor could explain its refusal.
	MaybeOccupied bool
}

// Exam is the attempt to start a monitor on any of a few devices.
type Exam struct {
	Devices []Device
	// Presumed is true if the link is presumed to have failed. Any device can then confirm that.
	Presumed bool
}

// badDevices is how many errors that name their device it takes to blame the link. One phone can be unplugged.
const badDevices = 2

// Note records a response, if it is about a device of the exam.
func (t *Exam) Note(device string, r Response) {
	i := slices.IndexFunc(t.Devices, func(d Device) bool { return d.ID == device })
	if i >= 0 && r != Stopped {
		t.Devices[i].Response = r
	}
}

// Outcome judges the responses so far. Once the exam has expired, a missing response counts as a refusal.
func (t *Exam) Outcome(expired bool) Outcome {
	has := func(r Response) bool {
		return slices.ContainsFunc(t.Devices, func(d Device) bool { return d.Response == r })
	}
	switch {
	case len(t.Devices) == 0, has(Started):
		return Passed
	case has(Occupied):
		return Contended
	case !expired && (has(NoResponse) || has(Ignored)):
		return Undecided
	}
	blame := 0
	for _, d := range t.Devices {
		blame += t.blame(d)
	}
	if blame >= badDevices {
		return Unfit
	}
	return Inconclusive
}

// NoteMaybeOccupied sets Device.MaybeOccupied, if the device is part of the exam.
func (t *Exam) NoteMaybeOccupied(device string) {
	if i := slices.IndexFunc(t.Devices, func(d Device) bool { return d.ID == device }); i >= 0 {
		t.Devices[i].MaybeOccupied = true
	}
}

// MaybeOccupied returns such a device, or "" if there is none or the switch also refuses several others.
func (t *Exam) MaybeOccupied() (device string) {
	unexplained := 0
	for _, d := range t.Devices {
		switch {
		case d.MaybeOccupied:
			device = d.ID
		case d.Response == Refused || d.Response == Ignored:
			unexplained++
		}
	}
	if unexplained >= badDevices {
		return ""
	}
	return device
}

// blame is how much one device's response speaks against the link.
func (t *Exam) blame(d Device) int {
	switch {
	case d.Response == BadDevice && d.Accepted:
		return 1
	case d.Response != Refused && d.Response != Ignored:
		return 0
	case d.Accepted || t.Presumed:
		return badDevices
	}
	return 0
}
