package broadworks

import "time"

// These checks compare the views with the replicated calls. Both periods are far longer than a commit takes.
const (
	driftEvery      = 10 * time.Second
	mergeCheckEvery = 300 * time.Millisecond
)

// watchDrift checks all devices periodically, until the connection ends.
func (l *link) watchDrift() {
	for range l.conn.Every(driftEvery) {
		l.checkDrift()
	}
}

// checkDrift takes one turn for each device, so that events do not wait for the whole pass.
func (l *link) checkDrift() {
	var devices []string
	l.conn.WithEventLock(func() { devices = l.views.Devices() })
	for _, device := range devices {
		l.conn.WithEventLock(func() { l.emit(l.views.CheckDrift(device)) })
	}
	l.conn.WithEventLock(l.views.EndDriftPass)
}

// watchMergers checks the parties of transfers and conferences, until the connection ends.
func (l *link) watchMergers() {
	for range l.conn.Every(mergeCheckEvery) {
		l.conn.WithEventLock(func() { l.emit(l.views.CheckMergers()...) })
	}
}
