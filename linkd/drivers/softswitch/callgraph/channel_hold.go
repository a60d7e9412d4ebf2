package callgraph

// holding is a party's hold and consultation. hold.go and join.go have the operations.
type holding struct {
	hold         holdState
	consultation consultationState
	heldPeer     string // the ID of the only other channel in its bridge when it began to hold
	heldLine     string // its connected line number at that time
}

// holdState applies to the call that the channel is in.
type holdState uint8

const (
	notHolding holdState = iota
	holdsCall
	resuming // it is back in a call that it held, and the PBX has yet to report the end of the hold
)

// consultationState locates a channel that has two calls. It is in one of them, and holds the other.
type consultationState uint8

const (
	singleCall consultationState = iota
	inSecondCall
	backInFirstCall
)

// IsHeld reports whether the party holds the call that its channel is in.
func (h *holding) IsHeld() bool { return h.hold == holdsCall }

// IsConsulting reports whether the party also has another call, which it holds.
func (h *holding) IsConsulting() bool { return h.consultation != singleCall }

// IsSwapped reports whether the party holds its consultation, and is back in its first call.
func (h *holding) IsSwapped() bool { return h.consultation == backInFirstCall }

// dropHold ends a hold for which no event will do so.
func (h *holding) dropHold() {
	if h.IsHeld() {
		h.hold = notHolding
	}
}

// alternate moves to the held call, and holds the present one.
func (h *holding) alternate() {
	h.hold = resuming
	if h.IsSwapped() {
		h.consultation = inSecondCall
	} else {
		h.consultation = backInFirstCall
	}
}

// reconnect moves to the held call, and leaves the present one for good.
func (h *holding) reconnect() {
	h.consultation = singleCall
	if !h.IsHeld() {
		h.hold = resuming
	}
}

// transferring links a transferer's channels to its transfer. transfer.go and recall.go have the operations.
type transferring struct {
	successor *Channel // the transferee that has taken over its application
	recalls   string   // the call that it has transferred to a ringing party
	purpose   dialPurpose
}

// dialPurpose is the reason for which the PBX calls a channel.
type dialPurpose uint8

const (
	ordinaryDial dialPurpose = iota
	recallDial               // its party's transfer has failed
)
