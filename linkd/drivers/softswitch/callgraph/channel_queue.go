package callgraph

// routing is a caller's place in the dialplan. queue.go, routepoint.go and dialplan.go have the operations.
type routing struct {
	dialplan  Side   // the tenant whose dialplan it has last run, or that has dialled it
	App       string // the device of the dialplan application that has answered it
	Queue     string // the device of the queue or route point where it waits
	Visit     *Visit // its stay at that route point
	addressee string // the last phone's DN that the dialplan has handled the call for, since its last queue
	wait      waitState
	queueStep string // the step of the dialplan that runs its queue; empty if it is unknown
	exited    string // the queue that it has left for a reason that is not known yet
	private   words  // variables whose next value is not call data
}

// waitState is a caller's progress since it last joined a queue.
type waitState uint8

const (
	waiting      waitState = iota
	taken                  // a party that was dialled for it has picked up
	givenUp                // its queue has counted it as not answered
	takenTooLate           // both, as when the caller hangs up during the agent's announcement
)

func waitStateOf(isTaken, isGivenUp bool) waitState {
	switch {
	case isTaken && isGivenUp:
		return takenTooLate
	case isTaken:
		return taken
	case isGivenUp:
		return givenUp
	}
	return waiting
}

func (r *routing) isQueued() bool  { return r.Queue != "" && r.Visit == nil }
func (r *routing) isTaken() bool   { return r.wait == taken || r.wait == takenTooLate }
func (r *routing) isGivenUp() bool { return r.wait == givenUp || r.wait == takenTooLate }

func (r *routing) markTaken()   { r.wait = waitStateOf(true, r.isGivenUp()) }
func (r *routing) forgetTaken() { r.wait = waitStateOf(false, r.isGivenUp()) }
func (r *routing) markGivenUp() { r.wait = waitStateOf(r.isTaken(), true) }

// serving is the agent's side of a queue's call. agent.go and queue.go have the operations.
type serving struct {
	agent string // the device of the agent that is busy with the channel
	offer offerState
	line  lineUse
}

// lineUse is the way in which a channel takes a queue's calls. Checkpoints contain these values.
type lineUse int32

const (
	linePerCall  lineUse = iota
	standingLine         // it stays off hook, and takes one caller after another
	pickupLine           // it has picked up a call that rang at another phone
	loginLine            // it stays off hook, and the PBX itself reports when it waits for the next caller
)

type offerState uint8

const (
	noOpenOffer offerState = iota
	announcing             // it has answered for a queue, which has not connected the caller yet
)
