package health

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// fakeConn is a connection with a normal status, whose requests get no response.
type fakeConn struct{ driver.Conn }

func (fakeConn) Capabilities() driver.Capabilities { return driver.Capabilities{} }
func (fakeConn) RequestStatus(func())              {}
func (fakeConn) WithEventLock(f func())            { f() }
func (fakeConn) Err() error                        { return nil }
func (fakeConn) Usable() bool                      { return true }
func (fakeConn) Status() string                    { return fsm.StatusNormal }

// fakeProof covers one device with a monitor of its own.
type fakeProof struct{ standbyproof.Continuity }

func (fakeProof) Traits() standbyproof.Traits {
	return standbyproof.Traits{OwnMonitors: true, Probed: true}
}
func (fakeProof) Describe(*fsm.State, *placement.Path, bool) {}
func (fakeProof) Eventless(*fsm.State) bool                  { return false }
func (fakeProof) Differs() bool                              { return false }
func (fakeProof) Continues(*fsm.State) bool                  { return true }
func (fakeProof) Covered(*fsm.State) (int, bool)             { return 1, true }

type fakeOwner struct {
	Owner
	state *fsm.State
}

func (o fakeOwner) View() *fsm.State     { return o.state }
func (fakeOwner) Settings() Settings     { return Settings{Hot: true, RequestTimeout: 5 * time.Second} }
func (fakeOwner) Unwanted() error        { return nil }
func (fakeOwner) Silence() silence.State { return silence.State{} }
func (fakeOwner) Changed()               {}

func (fakeOwner) MonitorDenied(*fsmpb.UpstreamMonitor) {}

type fakeEvents struct {
	last       time.Time
	backlogged bool
}

func (e *fakeEvents) LastEvent() time.Time { return e.last }
func (e *fakeEvents) Backlogged() bool     { return e.backlogged }

// working returns the health of a fakeConn in the stage Working.
func working() (*Health, *fakeEvents) {
	h := New(Options{Switch: "sw", Conn: fakeConn{}, Proof: fakeProof{}, History: new(History), Owner: fakeOwner{state: fsm.New().View()}})
	events := new(fakeEvents)
	h.Probes.Watch(events)
	h.Refresh()
	return h, events
}
