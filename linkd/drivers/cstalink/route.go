package cstalink

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// maxDialogues bounds the routing dialogues that are remembered.
const maxDialogues = 4096

// routers are the link's route registrations.
type routers struct {
	*wire
	byDevice map[string]registration // "" is every route point
	byID     map[string]string
	// dialogues are open ones' registrations, by crossRefIdentifier.
	dialogues map[string]string
}

type registration struct {
	id      string // routeRegisterReqID
	aborted func()
}

func newRouters(w *wire) *routers {
	r := &routers{wire: w}
	r.forget()
	return r
}

// forget forgets all registrations.
func (r *routers) forget() {
	r.byDevice, r.byID, r.dialogues = make(map[string]registration), make(map[string]string), make(map[string]string)
}

// RegisterRouter implements driver.Conn.
func (r *routers) RegisterRouter(device string, done func(up, answered bool), aborted func()) {
	r.ask(&request{
		class: driver.PriorityMonitor,
		build: just(&csta.RouteRegister{RouteingDevice: csta.DeviceID{Value: device}}),
		answered: func(m csta.Message, err error) {
			if err != nil {
				done(false, false)
				return
			}
			up, answered := r.answer(device, m, aborted)
			done(up, answered)
		},
		late: func(m csta.Message) {
			if up, _ := r.answer(device, m, aborted); up {
				done(true, true)
			}
		},
	})
}

// answer takes the answer to RouteRegister.
func (r *routers) answer(device string, m csta.Message, aborted func()) (up, answered bool) {
	switch m := m.(type) {
	case *csta.RouteRegisterResponse:
		id := strings.Clone(m.RouteRegisterReqID)
		r.byDevice[device], r.byID[id] = registration{id, aborted}, device
		r.Emit(driver.RouterFact(&fsmpb.RouterUp{Device: device, Up: true, SwitchRegistration: id}))
		return true, true
	case *csta.CSTAErrorCode:
		r.Emit(driver.RouterFact(&fsmpb.RouterUp{
			Device: device, Category: strings.Clone(string(m.Category)), Value: strings.Clone(string(m.Value)),
		}))
		return false, true
	}
	return false, false
}

// UnregisterRouter implements driver.Conn.
func (r *routers) UnregisterRouter(device string, done func()) {
	r.ask(&request{
		class: driver.PriorityMonitor,
		build: func() (m csta.Message, err error) {
			r.WithEventLock(func() {
				if is, ok := r.byDevice[device]; ok {
					m = &csta.RouteRegisterCancel{RouteRegisterReqID: is.id}
				} else {
					err = errAlready
				}
			})
			return m, err
		},
		answered: func(_ csta.Message, err error) {
			if err == nil || errors.Is(err, driver.ErrTimeout) {
				r.down(device)
			}
			done()
		},
	})
}

// down notes that a registration is over.
func (r *routers) down(device string) {
	delete(r.byID, r.byDevice[device].id)
	delete(r.byDevice, device)
	r.Emit(driver.RouterFact(&fsmpb.RouterUp{Device: device}))
}

// abort ends a registration. After a late response a route point can have two, of which only the last counts.
func (r *routers) abort(m *csta.RouteRegisterAbort) {
	device, isKnown := r.byID[m.RouteRegisterReqID]
	last, isRegistered := r.byDevice[device]
	delete(r.byID, m.RouteRegisterReqID)
	if isKnown && isRegistered && last.id == m.RouteRegisterReqID {
		r.down(device)
		last.aborted()
	}
}

// request opens a dialogue.
func (r *routers) request(m *csta.RouteRequest) {
	asked := &fsmpb.RouteRequested{
		SwitchRoute: strings.Clone(m.CrossRefIdentifier), Call: cstamap.ReadConnection(m.RoutedCall),
		Calling: cstamap.Party(m.CallingDevice), Current: cstamap.Party(m.CurrentRoute),
		Data: cstamap.ReadData(m.CorrelatorData, nil, nil),
	}
	if m.ReplyTimeout != nil {
		asked.ReplyTimeoutMs = cstamap.Small(*m.ReplyTimeout)
	}
	switch {
	case m.RouteingDevice.Kind == csta.DeviceIdentifier:
		asked.Device = cstamap.Number(m.RouteingDevice.Device)
	case r.byID[m.RouteRegisterReqID] != "":
		asked.Device = r.byID[m.RouteRegisterReqID]
	case m.CurrentRoute.Kind == csta.DeviceIdentifier:
		asked.Device = cstamap.Number(m.CurrentRoute.Device)
	}
	asked.Unregistered = m.RouteRegisterReqID == "" && !r.hasRegistered(asked.Device)
	if m.RouteRegisterReqID != "" && len(r.dialogues) < maxDialogues {
		r.dialogues[asked.SwitchRoute] = strings.Clone(m.RouteRegisterReqID)
	}
	r.Emit(r.verbatim(&fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: asked}}))
}

func (r *routers) hasRegistered(device string) bool {
	_, one := r.byDevice[device]
	_, all := r.byDevice[""]
	return one || all
}

// end closes a dialogue.
func (r *routers) end(m *csta.RouteEnd) {
	e := &fsmpb.RouteEnded{SwitchRoute: strings.Clone(m.CrossRefIdentifier)}
	if m.ErrorValue != nil {
		e.Reason = string(m.ErrorValue.Category) + "/" + string(m.ErrorValue.Value)
	}
	delete(r.dialogues, m.CrossRefIdentifier)
	r.Emit(r.verbatim(routeFact(e)))
}

// dialogue puts the switch's registration into a message of a routing dialogue.
func (r *routers) dialogue(m csta.Message) {
	r.WithEventLock(func() {
		switch m := m.(type) {
		case *csta.RouteSelect:
			m.RouteRegisterReqID = r.dialogues[m.CrossRefIdentifier]
		case *csta.RouteReject:
			m.RouteRegisterReqID = r.dialogues[m.CrossRefIdentifier]
		case *csta.RouteEnd:
			m.RouteRegisterReqID = r.dialogues[m.CrossRefIdentifier]
			delete(r.dialogues, m.CrossRefIdentifier)
		}
	})
}

func routeFact(e *fsmpb.RouteEnded) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_RouteEnded{RouteEnded: e}}
}
