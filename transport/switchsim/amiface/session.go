package amiface

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
)

// session is one client's connection.
type session struct {
	f      *Face
	link   int
	conn   net.Conn
	out    chan string
	booted bool // it is logged in
	over   bool
}

func (f *Face) accept(link int, from net.Listener) {
	for {
		conn, err := from.Accept()
		if err != nil {
			return
		}
		s := &session{f: f, link: link, conn: conn, out: make(chan string, f.s.QueueFrames)}
		if !f.s.Begin() {
			conn.Close()
			return
		}
		f.s.Locked(func() {
			f.sessions = append(f.sessions, s)
			s.write("Asterisk Call Manager/11.0.0\r\n")
		})
		go func() {
			defer f.s.Work.Done()
			for text := range s.out {
				if _, err := conn.Write([]byte(text)); err != nil {
					break
				}
			}
			conn.Close()
		}()
		f.s.Work.Go(s.read)
	}
}

// write queues text. Who doesn't read is cut off, as Asterisk does it.
func (s *session) write(text string) {
	if s.over {
		return
	}
	select {
	case s.out <- text:
	default:
		s.end()
	}
}

// end closes the connection at once.
func (s *session) end() {
	s.drain()
	s.conn.Close()
}

// drain closes the connection after the queued text.
func (s *session) drain() {
	if s.over {
		return
	}
	s.over = true
	close(s.out)
	_ = s.conn.SetWriteDeadline(time.Now().Add(time.Second))
	for i, x := range s.f.sessions {
		if x == s {
			s.f.sessions = append(s.f.sessions[:i:i], s.f.sessions[i+1:]...)
			break
		}
	}
}

func (s *session) read() {
	in := bufio.NewScanner(s.conn)
	q := map[string]string{}
	for in.Scan() {
		line := strings.TrimSuffix(in.Text(), "\r")
		if line != "" {
			k, v, _ := strings.Cut(line, ": ")
			q[k] = v
			if name, value, ok := strings.Cut(v, "="); ok && k == "Variable" {
				q[k+" "+name] = value
			}
			continue
		}
		if len(q) > 0 {
			s.f.s.Locked(func() { s.take(q) })
		}
		q = map[string]string{}
	}
	s.f.s.Locked(s.end)
}

func (s *session) take(q map[string]string) {
	id := q["ActionID"]
	answer := func(message string, err error) {
		result := "Success"
		if err != nil {
			result, message = "Error", err.Error()
		}
		s.write(fmt.Sprintf("Response: %s\r\nActionID: %s\r\nMessage: %s\r\n\r\n", result, id, message))
	}
	switch {
	case q["Action"] == "Login":
		if q["Username"] != s.f.opt.User || q["Secret"] != s.f.opt.Secret {
			answer("", fault("Authentication failed"))
			s.drain()
			return
		}
		answer("Authentication accepted", nil)
		s.booted = true
		uptime := max(time.Since(s.f.started), 0) / time.Second
		s.write(fmt.Sprintf("Event: FullyBooted\r\nPrivilege: system,all\r\nUptime: %d\r\nStatus: Fully Booted\r\n\r\n", uptime))
	case !s.booted:
		answer("", fault("Permission denied"))
	case s.isDetached():
		answer("", fault("Asterisk is shutting down"))
	case q["Action"] == "Ping":
		answer("Pong", nil)
	case q["Action"] == "Getvar":
		s.write(fmt.Sprintf("Response: Success\r\nActionID: %s\r\nVariable: %s\r\nValue: %s\r\n\r\n", id, q["Variable"], s.f.book.variable(q)))
	case q["Action"] == "Setvar" && q["Channel"] != "":
		answer("Variable Set", s.f.book.setVariable(q))
	case q["Action"] == "Setvar":
		s.f.verbose++
		answer("Variable Set", nil)
		s.f.tell("VarSet", "Channel", "none", "Uniqueid", "none", "Variable", q["Variable"], "Value", q["Value"])
	case q["Action"] == "DBGet":
		answer("", fault("Database entry not found"))
	case lists[q["Action"]] != nil:
		s.write(fmt.Sprintf("Response: Success\r\nActionID: %s\r\nEventList: start\r\nMessage: follows\r\n\r\n", id))
		rows := 0
		lists[q["Action"]](&s.f.book, func(event string, headers ...any) {
			rows++
			s.write(fmt.Sprintf("Event: %s\r\nActionID: %s\r\n%s\r\n", event, id, lines(headers)))
		})
		s.write(fmt.Sprintf("Event: %sComplete\r\nActionID: %s\r\nEventList: Complete\r\nListItems: %d\r\n\r\n", q["Action"], id, rows))
	case actions[q["Action"]] == nil:
		answer("", fault("Invalid/unknown command: "+q["Action"]))
	default:
		r := s.f.s.Record(&host.Request{Link: s.link, Service: q["Action"], Devices: []string{q["Channel"] + q["Interface"]}}, true)
		if q["Exten"] != "" {
			r.Devices = append(r.Devices, q["Exten"])
		}
		err := actions[q["Action"]](&s.f.book, q)
		if s.f.s.Settle(r, err); err == errReported {
			err = nil
		}
		if delay := s.f.impaired.Delay(r, s.f.s.Model.Now, s.f.rng); delay > 0 {
			s.f.s.Model.After(delay, func() { answer("Successfully queued", err) })
			return
		}
		answer("Successfully queued", err)
	}
}

// fault is an error in Asterisk's own words.
type fault string

func (f fault) Error() string { return string(f) }

// isDetached reports whether the session's server lacks its switch, as a proxy can.
func (s *session) isDetached() bool { return s.f.s.Model.Now.Before(s.f.detached[s.link]) }
