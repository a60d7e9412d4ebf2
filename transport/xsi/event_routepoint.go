package xsi

// RoutePointEvent tells of one call at a route point.
type RoutePointEvent struct {
	Type             EventType
	Entry            RoutePointEntry `xsi:"queueEntry!"`
	FailureReason    string          `xsi:"failureReason?"`  // CallFailureRequested, CallFailureDueToInactivity or RoutePointFailure
	OverflowReason   string          `xsi:"overFlowReason?"` // size or time
	ReleaseReason    string          `xsi:"releaseReason?"`  // CallReleaseRequested, NoAnswerTimeOut or ReleasedWithCause
	Redirect         *Redirect       `xsi:"redirect?"`
	TreatmentStarted bool            `xsi:"treatmentStarted?"`
	Redirections     []Redirection   `xsi:"redirections?>redirection!"`
	OutgoingRelease  *ReleaseCause   `xsi:"outgoingCallReleaseCause?"`
	CPDResult        string          `xsi:"cpdResult?"` // SIT, Fax or VoiceMessaging
	// Reason is why a treatment ended (EOF or remoteRelease), or why the call
	// was updated (Call Transferred, …).
	Reason string      `xsi:"reason?"`
	Result *PlayResult `xsi:"playCollectResult?"`
}

// EventType is e.Type.
func (e *RoutePointEvent) EventType() EventType { return e.Type }

// RoutePointEntry is a call at a route point, or one that just left it.
type RoutePointEntry struct {
	CallID                 string    `xsi:"callId!"`
	ExtTrackingID          string    `xsi:"extTrackingId!"`
	RemoteParty            Party     `xsi:"remoteParty!"` // who calls
	AddTime                Timestamp `xsi:"addTime"`
	RemoveTime             Timestamp `xsi:"removeTime"`
	Bounced                bool      `xsi:"bounced"`
	Name                   string    `xsi:"routePointName!"` // of the route point
	Number                 Address   `xsi:"routePointNumber!"`
	Play                   *PlayInfo `xsi:"playCollectInfo"`
	Outgoing               bool      `xsi:"outgoingCall"`
	OutgoingAnswerTime     Timestamp `xsi:"outgoingCallAnswerTime"`
	AnsweringUser          string    `xsi:"answeringUserId"` // only after the answer: nothing shows an offer (§4.7.2.2)
	AnsweringCallID        string    `xsi:"answeringCallId"`
	AnsweringNetworkCallID string    `xsi:"answeringNetworkCallId"`
}

// PlayInfo says what is being played to a call.
type PlayInfo struct {
	ID   string `xsi:"playCollectId!"`
	Type string `xsi:"playCollectType!"` // Treatment, MOH, Ringback, Busy or Silence
}

// PlayResult says what came of playing something to a call.
type PlayResult struct {
	ID          string `xsi:"playCollectId!"`
	Completion  string `xsi:"completionReason!"` // Match, NoMatch, Timeout, EOF, Stopped-…, Error
	Digits      string `xsi:"digits"`            // that were dialled meanwhile
	ErrorReason string `xsi:"errorReason"`
}

// RoutePointSnapshot is all that waits at a route point: an entry that it lacks
// is gone. No event of this route point that was queued before it follows it
// (§4.2.4.4).
type RoutePointSnapshot struct {
	Type    EventType         // RoutePointSubscription or RoutePointSubscriptionResync
	Entries []RoutePointEntry `xsi:"queueEntries>queueEntry!"` // nil if there are none
}

// EventType is e.Type.
func (e *RoutePointSnapshot) EventType() EventType { return e.Type }

// RoutePointFailedEvent tells that a route point's calls are treated by its
// failure policy.
type RoutePointFailedEvent struct {
	Reason string `xsi:"stateChangeReason!"` // FailureDetected or ExternalRequest
}

// EventType is RoutePointFailed.
func (*RoutePointFailedEvent) EventType() EventType { return RoutePointFailed }

// RoutePointRecoveredEvent tells that a route point works again.
type RoutePointRecoveredEvent struct{}

// EventType is RoutePointRecovered.
func (*RoutePointRecoveredEvent) EventType() EventType { return RoutePointRecovered }
