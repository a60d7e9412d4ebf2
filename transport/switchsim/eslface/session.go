package eslface

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// pollTime is how long an event waits for the thread of an idle connection.
const pollTime = 10 * time.Millisecond

// session is one client's connection. One goroutine runs its commands and writes its events.
type session struct {
	f        *Face
	link     int
	conn     net.Conn
	pending  chan struct{} // there are events
	loggedIn bool
	kinds    map[string]bool // subscribed
	filters  []string        // header lines, of which an event needs one
	events   []string
}

// command is a client's first line and its headers, whose names keep their case.
type command struct {
	verb, arguments string
	headers         []string // name, value, …
	body            string   // one line
}

func (c command) header(name string) string {
	for i := 0; i < len(c.headers); i += 2 {
		if strings.EqualFold(c.headers[i], name) {
			return c.headers[i+1]
		}
	}
	return ""
}

func (f *Face) accept(link int, from net.Listener) {
	for {
		conn, err := from.Accept()
		if err != nil {
			return
		}
		s := &session{f: f, link: link, conn: conn, pending: make(chan struct{}, 1), kinds: map[string]bool{}}
		f.s.Look(func() { f.sessions = append(f.sessions, s) })
		if !f.s.Begin() {
			conn.Close()
			return
		}
		commands := make(chan command)
		f.s.Work.Go(func() { s.read(commands) })
		go func() {
			defer f.s.Work.Done()
			s.serve(commands)
			conn.Close()
			f.s.Look(func() { f.sessions = model.Without(f.sessions, s) })
			for range commands {
			}
		}()
	}
}

func (s *session) read(commands chan<- command) {
	defer close(commands)
	var c command
	for in := bufio.NewScanner(s.conn); in.Scan(); {
		switch line := in.Text(); {
		case c.verb == "":
			c.verb, c.arguments, _ = strings.Cut(line, " ")
		case line != "":
			name, value, _ := strings.Cut(line, ":")
			c.headers = append(c.headers, name, strings.TrimLeft(value, " "))
		default:
			if c.header("content-length") != "" && in.Scan() {
				c.body = in.Text()
			}
			commands <- c
			c = command{}
		}
	}
}

// queue drops the events for which there is no room.
func (s *session) queue(events []event) {
	for _, ev := range events {
		switch {
		case s.isDetached(), s.f.impaired.Loses(s.link, s.f.rng):
		case !s.kinds[ev.kind] && !s.kinds["ALL"]:
		case len(s.filters) > 0 && !slices.ContainsFunc(s.filters, func(line string) bool { return strings.Contains(ev.text, line) }):
		case len(s.events) >= s.f.s.QueueFrames:
			s.f.s.Model.Counts.Lost++
		default:
			s.events = append(s.events, ev.text)
		}
	}
	if len(s.events) > 0 {
		select {
		case s.pending <- struct{}{}:
		default:
		}
	}
}

func message(kind, body string) string {
	return fmt.Sprintf("Content-Type: %s\nContent-Length: %d\n\n%s", kind, len(body), body)
}

func reply(text string) string { return "Content-Type: command/reply\nReply-Text: " + text + "\n\n" }

var farewell = message("text/disconnect-notice", "Disconnected, goodbye.\nSee you at ClueCon! http://www.cluecon.com/\n")

func (s *session) serve(commands <-chan command) {
	out, last := "Content-Type: auth/request\n\n", false
	if peer, _ := netip.ParseAddrPort(s.conn.RemoteAddr().String()); s.f.opt.ACL.IsValid() && !s.f.opt.ACL.Contains(peer.Addr()) {
		out, last = message("text/rude-rejection", "Access Denied, go away.\n")+farewell, true
	}
	var poll <-chan time.Time
	for {
		if out != "" {
			if _, err := io.WriteString(s.conn, out); err != nil || last {
				return
			}
		}
		out = ""
		select {
		case c, open := <-commands:
			if !open {
				return
			}
			if ms, ok := strings.CutPrefix(c.arguments, "msleep "); ok && c.verb == "api" && s.loggedIn {
				n, _ := strconv.Atoi(ms) // as atoi does
				<-s.f.s.Clock.After(time.Duration(min(n, 10000)) * time.Millisecond)
			}
			var delay time.Duration
			s.f.s.Locked(func() {
				out, last = s.execute(c)
				s.f.s.Tell()
				s.f.deliver()
				service, _, _ := strings.Cut(c.arguments, " ")
				delay = s.f.impaired.Delay(&host.Request{Link: s.link, Service: service}, s.f.s.Model.Now, s.f.rng)
			})
			if delay > 0 { // the session's events wait too
				<-s.f.s.Clock.After(delay)
			}
		case <-s.pending:
			if poll == nil {
				poll = s.f.s.Clock.After(pollTime)
			}
		case <-poll:
			var events []string
			s.f.s.Look(func() { events, s.events, poll = s.events, nil, nil })
			var b strings.Builder
			for _, text := range events {
				b.WriteString(message("text/event-plain", text))
			}
			out = b.String()
		}
	}
}

// execute returns a command's response, and whether the connection ends with it.
func (s *session) execute(c command) (response string, last bool) {
	switch {
	case c.verb == "exit":
		return reply("+OK bye") + farewell, true
	case s.loggedIn && s.isDetached():
		return reply("-ERR permission denied"), false
	case s.loggedIn:
	case c.verb != "auth":
		return reply("-ERR command not found"), false
	case c.arguments != s.f.opt.Password:
		return reply("-ERR invalid") + farewell, true
	default:
		s.loggedIn = true
		return reply("+OK accepted"), false
	}
	switch c.verb {
	case "event":
		for name := range strings.FieldsSeq(c.arguments) {
			s.kinds[name] = true
		}
		return reply("+OK event listener enabled plain"), false
	case "filter":
		name, value, _ := strings.Cut(c.arguments, " ")
		line := plain(name, value)
		if prefix, ok := strings.CutPrefix(value, "/^"); ok { // the only regular expression that is simulated
			line = name + ": " + strings.TrimSuffix(prefix, "/")
		}
		s.filters = append(s.filters, line)
		return reply("+OK filter added. [" + name + "]=[" + value + "]"), false
	case "sendevent":
		id, kind := s.f.uuid(), c.arguments
		if subclass := c.header("Event-Subclass"); subclass != "" {
			kind = subclass
		}
		s.f.batch = append(s.f.batch, event{kind: kind, text: s.f.number(c.arguments) + plain(c.headers...) + plain("Event-UUID", id) + "\n"})
		return reply("+OK " + id), false
	case "api":
		return message("api/response", s.api(c.arguments, "")), false
	case "bgapi":
		return reply(s.background(c)), false
	case "sendmsg":
		return reply(s.sendMessage(c)), false
	}
	return reply("-ERR command not found"), false
}

// isDetached reports whether the session's server lacks its switch, as a proxy can.
func (s *session) isDetached() bool { return s.f.s.Model.Now.Before(s.f.detached[s.link]) }
