package cstalink

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// monitorWait is how long the switch may take to answer MonitorStart before the sink
// hears that it doesn't.
const monitorWait = time.Second

// maxEarly bounds the events that came before the answer to their MonitorStart.
const maxEarly = 1024

// monitors are the link's monitors; the switch's names for them are cross references.
type monitors struct {
	*wire
	*driver.Monitors
	starting int // MonitorStarts without an answer
	waiting  []early
	slow     map[string]driver.Timer // when the sink hears that an answer takes long, by device
	started  map[string]private      // the monitors that have private data, by device
}

// private is the private data of a MonitorStart and of its response.
type private struct{ request, response []byte }

type early struct {
	ref   string
	event csta.Message
	body  []byte
	sum   uint32
}

func newMonitors(w *wire) *monitors {
	return &monitors{wire: w, Monitors: driver.NewMonitors(), slow: make(map[string]driver.Timer), started: make(map[string]private)}
}

// event hands on an event in the name of each device that its monitor watches. One that came
// before the answer to its MonitorStart is kept.
func (m *monitors) event(ref string, event csta.Message, sum uint32) {
	if devices := m.Devices(ref); len(devices) > 0 {
		for _, device := range devices {
			m.emit(event, m.frame, device, sum)
		}
	} else if m.starting > 0 && len(m.waiting) < maxEarly {
		m.waiting = append(m.waiting, early{strings.Clone(ref), event, bytes.Clone(m.frame), sum})
	} else {
		m.strange(event.Name())
	}
}

func (m *monitors) emit(event csta.Message, body []byte, device string, sum uint32) {
	if f := m.eventFact(m.cutter, event, body, device); f != nil {
		hidden := f.GetCall().GetType() == fsmpb.EventType_DIGITS_DIALED && f.GetCall().Digits == ""
		if f.Verbatim.GetSecret() == nil && !hidden { // a checksum would give a short secret away
			f.TextSum = sum
		}
		m.Emit(f)
	}
}

// StartMonitor implements driver.Conn.
func (m *monitors) StartMonitor(device string, done func(answered bool)) {
	data := m.monitorData(device)
	m.dropOutdated(device, data)
	if m.watched(device) {
		done(true)
		return
	}
	starting := false
	m.WithEventLock(func() {
		starting = m.AddWaiter(device, done)
		if m.slow[device] != nil { // who is new to it hasn't heard that it takes long
			m.awaitAnswer(device)
		}
	})
	if starting {
		return
	}
	m.askAbout(device, &request{
		class: driver.PriorityMonitor,
		build: func() (csta.Message, error) {
			if m.watched(device) {
				return nil, errAlready
			}
			if m.o.State.MonitorBarred(device) {
				return nil, errBarred
			}
			m.WithEventLock(func() {
				m.starting++
				m.awaitAnswer(device)
			})
			extensions, filter := m.extensions(data), m.o.Filter
			if cstamap.InversionOf(extensions).Inverted {
				filter = FilterWanted
			}
			return &csta.MonitorStart{
				MonitorObject:          csta.MonitorObject{DeviceObject: csta.DeviceID{Value: device}},
				RequestedMonitorFilter: filter.bits(m.relays()),
				MonitorType:            csta.MonitorDevice,
				Extensions:             extensions,
			}, nil
		},
		unbuild: func() {
			m.starting--
			m.stopAwaiting(device)
		},
		answered: func(a csta.Message, err error) {
			written := err == nil || errors.Is(err, driver.ErrTimeout)
			if written {
				m.starting--
			}
			if errors.Is(err, errBarred) {
				a, err = csta.NewError(csta.ErrorOperation, fsm.RefusedOnTrial), nil
			}
			m.stopAwaiting(device)
			m.NotifyWaiters(device, errors.Is(err, errAlready) || err == nil && m.answer(device, data, a))
			if written && m.starting == 0 {
				m.waiting = nil
			}
		},
		late: func(a csta.Message) { m.late(device, data, a) },
	})
}

// awaitAnswer tells the sink if a MonitorStart is not answered soon.
func (m *monitors) awaitAnswer(device string) {
	m.slow[device].Stop()
	m.slow[device] = m.After(monitorWait, func() {
		m.WithEventLock(func() {
			if m.slow[device] != nil {
				m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Unanswered: true}))
			}
		})
	})
}

func (m *monitors) stopAwaiting(device string) {
	m.slow[device].Stop()
	delete(m.slow, device)
}

// watched tells whether there is a monitor on a device, and the sink too.
func (m *monitors) watched(device string) (is bool) {
	m.WithEventLock(func() {
		if is = m.HasMonitor(device); is {
			p := m.started[device]
			m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Data: p.request, Private: p.response}))
		}
	})
	return is
}

var (
	errAlready = errors.New("already in the requested state")
	errBarred  = errors.New("the trial permits no new monitor on the device")
)

// answer takes the answer to MonitorStart, and then the events that were faster than it.
func (m *monitors) answer(device string, data []byte, a csta.Message) bool {
	if m.HasMonitor(device) { // a request and its retry have both reached the switch
		m.stopSurplus(a)
		return true
	}
	switch a := a.(type) {
	case *csta.MonitorStartResponse:
		m.Put(a.MonitorCrossRefID, device)
		m.stopAwaiting(device) // a retry may still be open
		p := private{request: data}
		if m.relays() {
			p.response = cstamap.Pack(a.Extensions)
		}
		if m.started[device] = p; p.request == nil && p.response == nil {
			delete(m.started, device)
		}
		m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{
			Device: device, Up: true, Existing: a.MonitorExistingCalls != nil && *a.MonitorExistingCalls, Data: p.request, Private: p.response,
		}))
		m.waiting = slices.DeleteFunc(m.waiting, func(e early) bool {
			if e.ref == a.MonitorCrossRefID {
				m.emit(e.event, e.body, device, e.sum)
			}
			return e.ref == a.MonitorCrossRefID
		})
	case *csta.CSTAErrorCode:
		m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{
			Device: device, Category: strings.Clone(string(a.Category)), Value: strings.Clone(string(a.Value)),
		}))
	default:
		return false
	}
	return true
}

// late takes the answer to a MonitorStart that nobody waits for any more: a monitor that the
// switch started must not be forgotten.
func (m *monitors) late(device string, data []byte, a csta.Message) {
	if _, started := a.(*csta.MonitorStartResponse); started {
		m.answer(device, data, a)
	}
}

// stopSurplus ends a device's second monitor, which would duplicate every event.
func (m *monitors) stopSurplus(a csta.Message) {
	if r, ok := a.(*csta.MonitorStartResponse); ok && len(m.Devices(r.MonitorCrossRefID)) == 0 {
		m.stop(strings.Clone(r.MonitorCrossRefID))
	}
}

// stop ends a monitor whose events are no longer read.
func (m *monitors) stop(ref string) {
	m.ask(&request{class: driver.PriorityMonitor, build: just(&csta.MonitorStop{MonitorCrossRefID: ref}), answered: func(csta.Message, error) {}})
}

// monitorData is the private data that a device's clients want in its MonitorStart.
func (m *monitors) monitorData(device string) []byte {
	if m.o.Relay == nil {
		return nil
	}
	return m.o.Relay.MonitorData(device)
}

// dropOutdated stops a device's monitor if it was started with other private data.
func (m *monitors) dropOutdated(device string, data []byte) {
	m.WithEventLock(func() {
		if ref, ok := m.ID(device); ok && m.relays() && !bytes.Equal(m.started[device].request, data) && !m.Unshare(device) {
			m.Remove(ref)
			m.stop(ref)
		}
	})
}

// extensions are those of a MonitorStart: the clients', or else the configured ones.
func (m *monitors) extensions(data []byte) *csta.Extensions {
	if data == nil && m.o.MonitorPrivate != "" {
		return &csta.Extensions{PrivateData: &csta.PrivateData{Private: csta.RawXML(m.o.MonitorPrivate)}}
	}
	return cstamap.Extensions(data)
}

// StopMonitor implements driver.Conn.
func (m *monitors) StopMonitor(device string, done func()) {
	m.ask(&request{
		class: driver.PriorityMonitor,
		build: func() (csta.Message, error) {
			ref, ok := m.ID(device)
			if !ok || m.Unshare(device) {
				return nil, errAlready
			}
			return &csta.MonitorStop{MonitorCrossRefID: ref}, nil
		},
		answered: func(_ csta.Message, err error) {
			if err == nil || errors.Is(err, errAlready) || errors.Is(err, driver.ErrTimeout) {
				// Whatever it answered, the switch was told, and what it still sends is dropped.
				if ref, ok := m.ID(device); ok && m.Unshare(device) {
					m.end(ref) // another device has joined it while the request was under way
				} else if ok {
					m.Remove(ref)
				}
				delete(m.started, device)
				m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
			}
			done()
		},
	})
}

// ended deals with a MonitorStop of the switch's.
func (m *monitors) ended(invoke uint16, stop *csta.MonitorStop) {
	if len(m.Devices(stop.MonitorCrossRefID)) == 0 {
		m.reply(invoke, csta.NewError(csta.ErrorOperation, csta.OpInvalidMonitorCrossRefID))
		return
	}
	m.reply(invoke, new(csta.MonitorStopResponse))
	m.end(stop.MonitorCrossRefID)
}

// end reports that a monitor no longer exists at the switch.
func (m *monitors) end(ref string) {
	devices := m.Devices(ref)
	m.Remove(ref)
	for _, device := range devices {
		m.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Ended: true}))
	}
}

// known are the events that facts can say.
const known = csta.FilterBridged | csta.FilterCallCleared | csta.FilterConferenced | csta.FilterConnectionCleared |
	csta.FilterDelivered | csta.FilterDigitsDialed | csta.FilterDiverted | csta.FilterEstablished | csta.FilterFailed |
	csta.FilterHeld | csta.FilterNetworkReached | csta.FilterOffered | csta.FilterOriginated | csta.FilterQueued |
	csta.FilterRetrieved | csta.FilterServiceInitiated | csta.FilterTransferred |
	csta.FilterCallInformation | csta.FilterDigitsGenerated |
	csta.FilterAgentBusy | csta.FilterAgentLoggedOn | csta.FilterAgentLoggedOff | csta.FilterAgentNotReady |
	csta.FilterAgentReady | csta.FilterAgentWorkingAfterCall | csta.FilterDoNotDisturb | csta.FilterForwarding |
	csta.FilterBackInService | csta.FilterOutOfService | csta.FilterPartiallyInService

// bits asks for the known events or, where events must be asked for by name and are relayed, for all.
func (f Filter) bits(relayed bool) csta.MonitorFilter {
	const all = csta.FilterPartiallyInService<<1 - 1
	if relayed && f == FilterWanted {
		return csta.MonitorFilter{Present: all, Set: all, Voice: true}
	}
	switch f {
	case FilterFilteredOut:
		return csta.MonitorFilter{Present: known}
	case FilterWanted:
		return csta.MonitorFilter{Present: known, Set: known}
	}
	return csta.MonitorFilter{}
}
