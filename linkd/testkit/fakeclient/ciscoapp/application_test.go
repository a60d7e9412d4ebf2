package ciscoapp

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// server is a CTI Server of two sides, each of which does what a test says.
type server struct {
	t       *testing.T
	version uint32
	dialed  []string
	conns   chan *side
}

// side is a connection to the server.
type side struct {
	*server
	net.Conn
	address string
}

func (s *server) dial(_ context.Context, _, address string) (net.Conn, error) {
	s.dialed = append(s.dialed, address)
	client, conn := net.Pipe()
	s.conns <- &side{s, conn, address}
	return client, nil
}

// next is what the application says next.
func (s *side) next(name string) Message {
	s.t.Helper()
	m, err := readMessage(s, s.version)
	if err != nil || m.Name != name {
		s.t.Fatalf("the application says %q to %s, not %s: %v", m.Name, s.address, name, err)
	}
	return m
}

func (s *side) say(m Message) {
	s.t.Helper()
	frame, err := m.encode(s.version)
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.Write(frame); err != nil {
		s.t.Fatal(err)
	}
}

// answer answers a request.
func (s *side) answer(to Message, name string, status uint32) {
	s.t.Helper()
	s.say(Message{Name: name, Numbers: map[string]uint32{"InvokeID": to.Numbers["InvokeID"], "StatusCode": status, "ServiceGranted": clientControl | allEvents}})
}

// opened opens a session and tells of the one peripheral.
func (s *side) opened() {
	s.t.Helper()
	s.answer(s.next("OPEN_REQ"), "OPEN_CONF", 0)
	s.say(Message{Name: "SYSTEM_EVENT", Numbers: map[string]uint32{"SystemEventID": peripheralOnline, "SystemEventArg1": 5000}, Floating: []Field{Text(tagText, "online")}})
}

func play(t *testing.T, script func(*testing.T, *Application, *server)) {
	synctest.Test(t, func(t *testing.T) {
		for _, version := range []uint32{14, 19, 20, 24} {
			s := &server{t: t, version: version, conns: make(chan *side)}
			a := New(Options{Name: "app", Sides: [2]string{"A", "B"}, Version: version, Devices: []string{"1001"}})
			a.o.Dial = s.dial
			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan struct{})
			go func() { a.Run(ctx); close(ended) }()
			script(t, a, s)
			cancel()
			<-ended
		}
	})
}

func TestSides(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		began := time.Now()
		first := <-s.conns
		first.answer(first.next("OPEN_REQ"), "FAILURE_CONF", 15)
		second := <-s.conns
		second.opened()
		if err := a.WaitOpen(t.Context(), 1); err != nil || time.Since(began) != retry {
			t.Errorf("open after %v: %v", time.Since(began), err)
		}
		second.say(Message{Name: "FAILURE_EVENT", Numbers: map[string]uint32{"StatusCode": 15}})
		third := <-s.conns
		silent := time.Now()
		third.next("OPEN_REQ")
		fourth := <-s.conns
		fourth.opened()
		if waited := time.Since(silent); waited != openLimit+retry {
			t.Errorf("a side without an answer was left after %v", waited)
		}
		synctest.Wait()
		if want := []string{"A", "B", "A", "B"}; !slices.Equal(s.dialed, want) || a.Report().FaultN > 0 || a.Report().Away != openLimit+retry {
			t.Errorf("dialed %q, want %q; %+v", s.dialed, want, a.Report())
		}
	})
}

func TestHeartbeats(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		first := <-s.conns
		first.opened()
		for range 5 {
			first.answer(first.next("HEARTBEAT_REQ"), "HEARTBEAT_CONF", 0)
		}
		silent := time.Now()
		for range missed {
			first.next("HEARTBEAT_REQ")
		}
		second := <-s.conns
		if waited := time.Since(silent); waited != (missed+1)*heartbeat {
			t.Errorf("a silent server was left after %v", waited)
		}
		second.opened()
		second.answer(second.next("HEARTBEAT_REQ"), "FAILURE_CONF", 15)
		(<-s.conns).opened()
	})
}

func TestAnswers(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		first := <-s.conns
		first.opened()
		if err := a.WaitOpen(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		answers := make(chan Message, 2)
		ask := func(name string) {
			m, err := a.Ask(t.Context(), Message{Name: name})
			if err != nil {
				t.Error(err)
			}
			answers <- m
		}
		go ask("ANSWER_CALL_REQ")
		first.answer(first.next("ANSWER_CALL_REQ"), "ANSWER_CALL_CONF", 0)
		if m := <-answers; m.Name != "ANSWER_CALL_CONF" {
			t.Errorf("answered by %s", m.Name)
		}
		go ask("MAKE_CALL_REQ")
		asked := first.next("MAKE_CALL_REQ")
		first.Close()
		second := <-s.conns
		second.opened()
		if r := a.Report(); r.Requests != 2 || r.Answers != 1 || r.FaultN > 0 {
			t.Errorf("%+v", r)
		}
		second.answer(asked, "CONTROL_FAILURE_CONF", 0) // the session went on elsewhere
		if m := <-answers; m.Name != "CONTROL_FAILURE_CONF" || a.Report().Answers != 2 {
			t.Errorf("answered by %s, %+v", m.Name, a.Report())
		}
		second.answer(asked, "CONTROL_FAILURE_CONF", 0)
		synctest.Wait()
		if r := a.Report(); r.FaultN != 1 {
			t.Errorf("answered twice: %+v", r)
		}
		second.Close()
		third := <-s.conns
		third.opened()
		third.answer(asked, "CONTROL_FAILURE_CONF", 0) // the server can't know that it had arrived
		synctest.Wait()
		if r := a.Report(); r.FaultN != 1 || r.Answers != 2 {
			t.Errorf("answered again after it opened: %+v", r)
		}
		third.Close()
		(<-s.conns).next("OPEN_REQ")
		if _, err := a.Ask(t.Context(), Message{Name: "ANSWER_CALL_REQ"}); err == nil {
			t.Error("asked without a session")
		}
	})
}

// Calls that were up are told anew, and looked at again when that is refused.
func TestCallsAfterOpening(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		first := <-s.conns
		first.opened()
		begin := event("begin 7")
		first.say(begin)
		first.answer(first.next("SNAPSHOT_CALL_REQ"), "FAILURE_CONF", 15)
		again := first.next("SNAPSHOT_CALL_REQ")
		first.say(Message{
			Name: "SNAPSHOT_CALL_CONF", Numbers: map[string]uint32{"InvokeID": again.Numbers["InvokeID"], "NumCallDevices": 1},
			Floating: []Field{{56, number32(7)}, {57, []byte{0, 0}}, Text(58, "7"), {tagSnapshotType, []byte{0, 0}}, Text(tagSnapshotDevice, "1001"), {tagSnapshotState, []byte{0, 4}}},
		})
		synctest.Wait()
		if told, want := a.Told(), []Part{{"1001", "7", "hold"}}; !slices.Equal(told, want) || a.Report().FaultN > 0 {
			t.Errorf("told %v, %+v", told, a.Report())
		}
		first.Close()
		second := <-s.conns
		second.opened()
		if told := a.Told(); len(told) > 0 {
			t.Errorf("still believes %v", told)
		}
		second.say(begin)
		second.next("SNAPSHOT_CALL_REQ")
		if r := a.Report(); r.FaultN > 0 {
			t.Errorf("%+v", r)
		}
	})
}

func TestWaitingEnds(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("over"))
	if err := application().WaitNewEvent(ctx, time.Now()); err == nil {
		t.Error("there was an event")
	}
}

func TestLeavesWhoSpeaksWrong(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		first := <-s.conns
		first.opened()
		if _, err := first.Write([]byte{0, 0, 0, 0, 0, 0, 0x7f, 0xff}); err != nil {
			t.Fatal(err)
		}
		(<-s.conns).opened()
		if r := a.Report(); r.FaultN != 1 {
			t.Errorf("%+v", r)
		}
	})
}

func TestControl(t *testing.T) {
	play(t, func(t *testing.T, a *Application, s *server) {
		first := <-s.conns
		first.opened()
		for _, step := range []string{"begin 7", "is held 7 1001"} {
			first.say(event(step))
			if step == "begin 7" {
				first.next("SNAPSHOT_CALL_REQ")
			}
		}
		synctest.Wait()
		if _, err := a.Control(t.Context(), "HOLD_CALL_REQ", "1002"); err == nil {
			t.Error("asked for something on no call")
		}
		go func() { _, _ = a.Control(t.Context(), "RETRIEVE_CALL_REQ", "1001") }()
		m := first.next("RETRIEVE_CALL_REQ")
		if m.Numbers["PeripheralID"] != 5000 || m.Numbers["HeldConnCallID"] != 7 || m.text(53) != "7" || m.text(tagInstrument) != "1001" {
			t.Errorf("%+v", m)
		}
		first.answer(m, "RETRIEVE_CALL_CONF", 0)
	})
}
