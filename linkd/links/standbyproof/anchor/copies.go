package anchor

import "github.com/holdline/holdline/fsm/fsmpb"

// beginsConnection reports whether an event brings a device into a call. e may be nil.
func beginsConnection(e *fsmpb.CallEvent) bool {
	switch e.GetType() {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED, fsmpb.EventType_OFFERED, fsmpb.EventType_DELIVERED:
		return true
	case fsmpb.EventType_QUEUED:
		return e.Cause != "remainsInQueue"
	}
	return false
}

// CallIDs lists the switch's call IDs in an event, in the event's order.
func CallIDs(f *fsmpb.Fact) (ids []string) {
	e := f.GetCall()
	if e == nil {
		return nil
	}
	ids = append(ids, e.Subject.GetCall(), e.SecondaryOld.GetCall())
	for _, c := range e.Connections {
		ids = append(ids, c.NewConnection.GetCall(), c.OldConnection.GetCall())
	}
	return ids
}
