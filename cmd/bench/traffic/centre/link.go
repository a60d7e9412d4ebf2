package centre

import (
	"bufio"
	"net"
	"strconv"
	"strings"
	"sync"

	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

// link is one connection to the switch.
type link struct {
	s    *Switch
	conn net.Conn
	wake chan struct{} // one slot: out has something
	done chan struct{}

	mu  sync.Mutex
	out []byte
}

func (s *Switch) accept() {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			return
		}
		l := &link{s: s, conn: conn, wake: make(chan struct{}, 1), done: make(chan struct{})}
		l.say("0000", "SystemStatus", "<systemStatus>normal</systemStatus>")
		s.mu.Lock()
		if s.links == nil {
			conn.Close()
		} else {
			s.links[l] = true
			s.work.Go(l.read)
			s.work.Go(l.write)
		}
		s.mu.Unlock()
	}
}

func (l *link) say(invoke, name, inside string) {
	l.mu.Lock()
	l.out = wire.Message(l.out, invoke, name, inside)
	l.mu.Unlock()
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

func (l *link) write() {
	for out := []byte(nil); ; {
		select {
		case <-l.wake:
		case <-l.done:
			return
		}
		l.mu.Lock()
		out, l.out = l.out, out[:0]
		l.mu.Unlock()
		if _, err := l.conn.Write(out); err != nil {
			l.conn.Close()
			return
		}
	}
}

func (l *link) read() {
	r := bufio.NewReaderSize(l.conn, wire.MaxFrame)
	for {
		f, err := wire.Read(r)
		if err != nil {
			break
		}
		l.s.mu.Lock()
		l.answer(f)
		l.s.mu.Unlock()
	}
	close(l.done)
	l.conn.Close()
	l.s.mu.Lock()
	defer l.s.mu.Unlock()
	delete(l.s.links, l)
	for _, d := range l.s.devices {
		delete(d.monitors, l)
	}
}

// subjects name the element with the device of each request.
var subjects = map[string]string{
	"MonitorStart": "deviceObject", "SnapshotDevice": "snapshotObject", "GetAgentState": "device", "GetDoNotDisturb": "device", "GetForwarding": "device",
}

func (l *link) answer(f wire.Frame) {
	name := string(wire.Root(f.Body))
	respond := func(inside string) { l.say(f.Invoke, name+"Response", inside) }
	refuse := func(value string) { l.say(f.Invoke, "CSTAErrorCode", "<operation>"+value+"</operation>") }
	var d *device
	if subject, ok := subjects[name]; ok {
		if d = l.s.device(string(wire.Value(f.Body, subject))); d == nil {
			refuse("invalidDeviceID")
			return
		}
	}
	switch name {
	case "SystemStatus":
		respond("")
	case "RequestSystemStatus":
		respond("<systemStatus>normal</systemStatus>")
	case "SystemRegister":
		respond("<sysStatRegisterID>1</sysStatRegisterID>")
	case "MonitorStart":
		l.s.refs++
		d.monitors[l] = d.number + "-" + strconv.Itoa(l.s.refs)
		respond("<monitorCrossRefID>" + d.monitors[l] + "</monitorCrossRefID><monitorExistingCalls>true</monitorExistingCalls>")
	case "MonitorStop":
		number, _, _ := strings.Cut(string(wire.Value(f.Body, "monitorCrossRefID")), "-")
		if d := l.s.device(number); d != nil {
			delete(d.monitors, l)
		}
		respond("")
	case "SnapshotDevice":
		respond(d.snapshot())
	case "SnapshotCall":
		id, _ := strconv.ParseUint(string(wire.Value(f.Body, "callID")), 10, 64)
		if c := l.s.live[id]; c != nil {
			respond(c.snapshot())
		} else {
			refuse("invalidCallID")
		}
	case "GetAgentState":
		respond(d.agentState())
	case "GetDoNotDisturb":
		respond("<doNotDisturbOn>false</doNotDisturbOn>")
	case "GetForwarding":
		respond("<forwardingList/>")
	default:
		if !strings.HasSuffix(name, "Response") && name != "CSTAErrorCode" {
			refuse("serviceNotSupported")
		}
	}
}

func (s *Switch) device(number string) *device {
	n, _ := strconv.Atoi(number)
	if n -= firstNumber; n < 0 || n >= len(s.devices) {
		return nil
	}
	return s.devices[n]
}

func snapshotData(inside []byte) string {
	return "<crossRefIDorSnapshotData><snapshotData>" + string(inside) + "</snapshotData></crossRefIDorSnapshotData>"
}

func (d *device) snapshot() string {
	var all []byte
	for _, c := range d.calls {
		x, states := appendConnection(nil, "connectionIdentifier", c, d.number), element(nil, "localConnectionState", c.stateOf(d))
		for _, p := range c.parties {
			if p.device != d {
				x, states = appendDevice(x, "endpointDevice", p.number), element(states, "localConnectionState", p.state)
			}
		}
		x = element(x, "localCallState", "<compoundCallState>"+string(states)+"</compoundCallState>")
		all = element(all, "snapshotDeviceResponseInfo", string(wire.AppendLinkage(x, c.id)))
	}
	return snapshotData(all)
}

func (c *call) snapshot() string {
	var all []byte
	for _, p := range c.parties {
		x := appendConnection(appendDevice(nil, "deviceOnCall", p.number), "callIdentifier", c, p.number)
		all = element(all, "snapshotCallResponseInfo", string(element(x, "localConnectionInfo", p.state)))
	}
	ends := appendDevice(appendDevice(nil, "callingDevice", c.calling), "calledDevice", c.called)
	return snapshotData(all) + string(wire.AppendLinkage(ends, c.id))
}

func (d *device) agentState() string {
	if d.agent == "" {
		return "<agentStateList/>"
	}
	return "<agentStateList><agentStateEntry><agentID>" + d.number + "</agentID><loggedOnState>true</loggedOnState>" +
		"<agentInfo><agentInfoItem><agentState>" + d.agent + "</agentState></agentInfoItem></agentInfo></agentStateEntry></agentStateList>"
}
