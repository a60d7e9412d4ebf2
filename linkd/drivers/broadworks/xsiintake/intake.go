package xsiintake

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Options describe an Intake. All must be set.
type Options struct {
	Conn  *xsp.Conn
	Users *xsiusers.Directory
	Views *xsiviews.Views
	Subs  *xsisubs.Table

	// Checksum returns the Fact.TextSum of an event's facts.
	Checksum func(xsi.EventData) uint32
	// QueryServices has a device's settings queried, because their events may have been lost.
	QueryServices func(device string)
	// LoggedOff follows the fact that a device's agent has logged off.
	LoggedOff func(device string)
}

// Intake maps one connection's events, while that has a sink.
type Intake struct {
	o     Options
	conn  *xsp.Conn
	views *xsiviews.Views

	// claimedAt is when the connection became the active link; zero: it never has.
	claimedAt time.Time
	// blocked has the streams whose next events wait for their causes, and queues has the same by stream.
	blocked []*queue
	queues  map[xsiviews.Stream]*queue
	// overdue has the causes that effects no longer wait for, by the device that owes them.
	overdue map[string][]overdueCause
	// losses has the time at which each device's last gap began or ended.
	losses map[string]time.Time
	// lastCommits follows each device's last mapped event, if the server waits for its commit.
	lastCommits map[string]*commitMark
	// lastRinging has each user's last mapped arrival of a call.
	lastRinging map[string]ringing
	// replayAt is the arrival of the event that is being replayed; zero: there is no replay.
	replayAt time.Time
	visits   visits
	signs    signs
}

// New returns an Intake that awaits Claim.
func New(o Options) *Intake {
	return &Intake{
		o: o, conn: o.Conn, views: o.Views, queues: make(map[xsiviews.Stream]*queue), lastCommits: make(map[string]*commitMark),
		overdue: make(map[string][]overdueCause), losses: make(map[string]time.Time), lastRinging: make(map[string]ringing),
	}
}

// Claim restores the views from the state's notes. It must precede the first item.
func (in *Intake) Claim(notes map[string]string) {
	in.claimedAt = time.Now()
	in.views.Restore(notes)
	if len(in.views.Devices()) > 0 { // an earlier leader has had subscriptions
		in.expectBacklog()
	}
}

// ClaimedAt returns the time of Claim, or zero before it.
func (in *Intake) ClaimedAt() time.Time { return in.claimedAt }

// Positions returns where each stream's last mapped event has left off. After Claim, that is the last leader's.
func (in *Intake) Positions() map[xsiviews.Stream]xsiviews.Position { return in.views.Positions() }

// Announce takes an event that its source keeps until older ones have arrived. Add, Force or Discard must follow.
func (in *Intake) Announce(e *Event) {
	if e.phase == unseen {
		e.phase = waiting
		in.noteVisit(e)
	}
}

// Add takes the next events of one stream, and maps each once its cause has been mapped.
func (in *Intake) Add(events ...*Event) {
	for _, e := range events {
		in.Announce(e)
		in.enqueue(e)
	}
	in.Unblock()
	for _, e := range events {
		if e.phase == waiting && e.Settled != nil && in.conn.Sink != nil {
			e.queuedAt = in.markCommit()
		}
	}
}

// Force maps a stream's next event at once, after its waiting ones.
func (in *Intake) Force(e *Event) {
	in.Flush(e.Stream)
	in.mapEvent(e)
}

// Flush maps a stream's waiting events, whether or not their causes have come.
func (in *Intake) Flush(s xsiviews.Stream) {
	if q := in.queueOf(s); q != nil {
		for len(q.events) > 0 {
			in.mapFirst(q)
		}
	}
}

// HasWaiting reports whether a stream has an event that waits for its cause.
func (in *Intake) HasWaiting(s xsiviews.Stream) bool { return in.queueOf(s) != nil }

// Gap takes the loss of some of a stream's events. The source reports it with a fact.
func (in *Intake) Gap(s xsiviews.Stream) {
	in.Flush(s)
	in.noteGap(s.Device)
}

func (in *Intake) noteGap(device string) {
	in.views.NoteGap(device)
	in.NoteLoss(device)
	in.o.QueryServices(device)
}

// SequenceReset takes a restart of a device's count that no Event.Follows shows. It must follow Gap.
func (in *Intake) SequenceReset(device string) {
	in.reportFailover(in.noteSign(device, signNewCount, restartedText))
}

// End takes the end of one of a device's subscriptions.
func (in *Intake) End(device, subscription string) {
	if in.o.Subs.Is(device, subscription) {
		in.o.Subs.Ended(device)
		in.NoteLoss(device)
	}
}

// Resubscribed takes a device's package that has had no subscription for a time, and reports that gap.
func (in *Intake) Resubscribed(device, reason string) {
	in.recheckServices(device)
	in.conn.Emit(driver.GapFact(device, reason))
}

func (in *Intake) recheckServices(device string) {
	in.views.ForgetServices(device)
	in.o.QueryServices(device)
}
