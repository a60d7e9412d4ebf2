package anchor

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// Two links can differ in the events of an action, so an event without a copy proves no loss by itself. An
// isolated one does: it has arrived while the active link delivered nothing at all.

const (
	// OmittedDevices is how many devices must have isolated events before those are blamed on the active link.
	OmittedDevices = 2
	// company is how close to an event that the Raft log has another one must arrive, so that it is not isolated.
	company = 100 * time.Millisecond
	// maxOmitted and maxOmittedOfDevice bound the record. It is evidence, and need not be complete.
	maxOmitted, maxOmittedOfDevice = 256, 8
	// Links count as different for differBriefly after one difference, and for differLong after a second.
	differBriefly, differLong = time.Minute, time.Hour
)

// Omissions records the call events that a standby has received and the Raft log has not. An entry ends with its
// copy, or with a gap of its device. Unlike a backlog, the record outlasts the anchors, the claim and the
// connection. It is not safe for concurrent use.
type Omissions struct {
	entries []omission // in the order of arrival
	// detached is true once no claim can commit the entries.
	detached bool

	epoch     uint64
	inherited bool // the epoch has continued the monitors of the one before
	// accompaniedAt is the last time at which an event that the Raft log has arrived or was committed.
	accompaniedAt time.Time
	// respondedAt is when the active link first responded to a probe in the present silence; zero: it has not.
	respondedAt time.Time
	probe       *Round // under way; may be nil

	differedAt, differUntil time.Time
}

type omission struct {
	fact     *fsmpb.Fact
	device   string
	at       time.Time // of its arrival
	epoch    uint64    // of the active link at that time
	isolated bool
	// passedAt is when the Raft log went on without it; zero: the log has had no event since.
	passedAt time.Time
}

// NewOmissions returns an empty record for a standby that begins now.
func NewOmissions(sw *fsm.Switch) Omissions { return Omissions{epoch: sw.GetEpoch(), inherited: true} }

// changesConnection reports whether a fact is a call event that no link leaves out by design.
func changesConnection(f *fsmpb.Fact) bool {
	switch f.GetCall().GetType() {
	case fsmpb.EventType_ESTABLISHED, fsmpb.EventType_HELD, fsmpb.EventType_RETRIEVED, fsmpb.EventType_DIVERTED,
		fsmpb.EventType_FAILED, fsmpb.EventType_TRANSFERRED, fsmpb.EventType_CONFERENCED,
		fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_CALL_CLEARED:
		return true
	}
	return beginsConnection(f.GetCall())
}

func (o *Omissions) add(x omission) {
	ofDevice := 0
	for _, other := range o.entries {
		if other.fact == x.fact {
			return
		}
		if other.device == x.device {
			ofDevice++
		}
	}
	if changesConnection(x.fact) && len(o.entries) < maxOmitted && ofDevice < maxOmittedOfDevice {
		x.epoch = o.epoch
		o.entries = append(o.entries, x)
	}
}

// accompany notes that an event which the Raft log has arrived at some time.
func (o *Omissions) accompany(at time.Time) {
	if at.After(o.accompaniedAt) {
		o.accompaniedAt = at
	}
	for i := range o.entries {
		if x := &o.entries[i]; x.at.Sub(at).Abs() < company {
			x.isolated = false
		}
	}
}

// Commit is Buffer.Commit.
func (o *Omissions) Commit(f *fsmpb.Fact) {
	if f == nil {
		o.Forget()
		return
	}
	if f.Epoch != o.epoch {
		o.epoch, o.inherited, o.respondedAt = f.Epoch, false, time.Time{}
		if o.detached {
			o.pass(time.Now())
		}
	}
	switch body := f.Body.(type) {
	case *fsmpb.Fact_Probe:
		o.probe.noteLogged(body.Probe.Round)
	case *fsmpb.Fact_Inheritance:
		o.inherited = o.inherited || body.Inheritance.MonitorEpoch != 0
		o.excuse(body.Inheritance.Except...)
	case *fsmpb.Fact_Monitor:
		if m := body.Monitor; !m.Stood || m.Incomplete {
			o.excuse(m.Device)
		}
	case *fsmpb.Fact_Lost:
		if body.Lost.Device == "" {
			o.Forget()
		} else {
			o.excuse(body.Lost.Device)
		}
	case *fsmpb.Fact_Status:
		const opening = 3 // an epoch's first status follows its report of a gap and its inheritance
		if body.Status.Status == fsm.StatusMessagesLost || f.Ordinal <= opening && !o.inherited {
			o.Forget()
		}
	default:
		o.commitEvent(f)
	}
}

func (o *Omissions) commitEvent(f *fsmpb.Fact) {
	device, now := evidence.Device(f), time.Now()
	if device == "" {
		return
	}
	o.respondedAt = time.Time{}
	o.accompany(now)
	o.pass(now)
	i := slices.IndexFunc(o.entries, func(x omission) bool { return x.device == device && evidence.Same(f, x.fact) })
	if i >= 0 {
		copied := o.entries[i]
		o.entries = slices.Delete(o.entries, i, i+1)
		o.accompany(copied.at)
		return
	}
	// A copy that differs shows that the active link was not silent, however late it is committed.
	for _, x := range o.entries {
		if x.device == device && now.Sub(x.at) < MaxLag && isSameAction(f.GetCall(), x.fact.GetCall()) {
			o.accompany(x.at)
		}
	}
}

// isSameAction reports whether two links' events are about one step of one call, although their details may differ.
func isSameAction(a, b *fsmpb.CallEvent) bool {
	if a.GetType() != b.GetType() {
		return false
	}
	sameEnds := a.GetCalling().GetId() != "" && a.Calling.Id == b.GetCalling().GetId() && a.GetCalled().GetId() == b.GetCalled().GetId()
	return sameEnds || a.GetSubject().GetCall() == b.GetSubject().GetCall()
}

func (o *Omissions) pass(now time.Time) {
	for i := range o.entries {
		if x := &o.entries[i]; x.passedAt.IsZero() {
			x.passedAt = now
		}
	}
}

// excuse drops the entries of devices whose clients receive messagesLost anyway.
func (o *Omissions) excuse(devices ...string) {
	o.drop(func(x omission) bool { return slices.Contains(devices, x.device) })
}

func (o *Omissions) drop(which func(omission) bool) { o.entries = slices.DeleteFunc(o.entries, which) }

// Forget drops all entries.
func (o *Omissions) Forget() { o.entries = nil }

// DropUnmonitored drops the entries of the devices that a switch's active link does not monitor.
func (o *Omissions) DropUnmonitored(v *fsm.State, sw string) {
	if s, ok := v.Switch(sw); ok && !s.Ready { // its monitors may yet be inherited
		return
	}
	o.drop(func(x omission) bool {
		d, ok := v.Device(sw, x.device)
		return !ok || !v.Reported(d)
	})
}

// Detach notes that the connection has closed or has been claimed. It drops a record that can prove nothing.
func (o *Omissions) Detach() {
	o.detached = true
	if devices, _ := o.count(func(omission) bool { return true }); devices < OmittedDevices {
		o.Forget()
	}
	for i := range o.entries {
		if x := &o.entries[i]; x.epoch != o.epoch && x.passedAt.IsZero() {
			x.passedAt = time.Now()
		}
	}
}

// Empty reports whether there is no entry.
func (o *Omissions) Empty() bool { return len(o.entries) == 0 }

// LinksDiffer reports whether the Raft log has recently lacked events while it received others.
func (o *Omissions) LinksDiffer() bool { return time.Now().Before(o.differUntil) }

// count returns the number of devices among some isolated entries, and the first arrival.
func (o *Omissions) count(which func(omission) bool) (n int, first time.Time) {
	var devices []string
	for _, x := range o.entries {
		if !x.isolated || !which(x) || slices.Contains(devices, x.device) {
			continue
		}
		if devices = append(devices, x.device); len(devices) == 1 {
			first = x.at
		}
	}
	return len(devices), first
}

// Silence counts the devices with an isolated event from before some time, since which the Raft log has had no
// event. respondedAt is when the active link first responded meanwhile; zero: it has not.
func (o *Omissions) Silence(before time.Time) (devices int, respondedAt time.Time) {
	devices, _ = o.count(func(x omission) bool { return x.passedAt.IsZero() && !x.at.After(before) })
	return devices, o.respondedAt
}

// SetResponded sets the second result of Silence.
func (o *Omissions) SetResponded(at time.Time) { o.respondedAt = at }

// BeginProbe returns a round of which only probe L is sent. Once that is logged, this node has applied all
// that the active link had received before.
func (o *Omissions) BeginProbe() *Round {
	o.probe = &Round{Number: rand.Uint64(), Logged: make(chan struct{})}
	return o.probe
}

func (x omission) isPassedBefore(t time.Time) bool {
	return !x.passedAt.IsZero() && !x.passedAt.After(t)
}

// HasOverdue reports whether the Raft log went on without an entry before some time.
func (o *Omissions) HasOverdue(before time.Time) bool {
	return slices.ContainsFunc(o.entries, func(x omission) bool { return x.isPassedBefore(before) })
}

// Review decides on those entries, after a probe has shown that their copies are not merely unapplied. If they
// prove a loss, it returns when the first arrived, and they stay until the gap is committed.
func (o *Omissions) Review(before time.Time) (since time.Time, lost bool) {
	if !o.HasOverdue(before) {
		return time.Time{}, false
	}
	isOverdue := func(x omission) bool { return x.isPassedBefore(before) }
	devices, since := o.count(isOverdue)
	if devices >= OmittedDevices && !o.LinksDiffer() {
		return since, true
	}
	if isolated, _ := o.count(func(omission) bool { return true }); isolated == 0 {
		o.noteDifference()
	}
	o.drop(isOverdue)
	return time.Time{}, false
}

// noteDifference distrusts a single difference for a short time only, because it may have been a very short hole.
func (o *Omissions) noteDifference() {
	now := time.Now()
	switch sinceLast := now.Sub(o.differedAt); {
	case sinceLast < MaxLag: // the same incident
		return
	case sinceLast < differLong:
		o.differUntil = now.Add(differLong)
	default:
		o.differUntil = now.Add(differBriefly)
	}
	o.differedAt = now
}
