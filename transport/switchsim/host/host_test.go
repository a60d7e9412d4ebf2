package host

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// ear is a face that keeps what it hears.
type ear struct{ heard []string }

func (e *ear) Open()  {}
func (e *ear) Close() {}
func (e *ear) Hear(events []*model.Event) {
	for _, ev := range events {
		e.heard = append(e.heard, string(ev.Kind))
	}
}
func (e *ear) Cause(f Fault) (bool, error) { return f.Kind == "itch", nil }

func newSwitch(t *testing.T, faces ...Face) *Switch {
	t.Helper()
	var place Options
	var people model.Options
	if err := errors.Join(place.SetDefaults(), people.SetDefaults()); err != nil {
		t.Fatal(err)
	}
	s := New(place, people)
	for _, f := range faces {
		s.Add(f)
	}
	return s
}

// What a face does behind the events so far comes before the events that follow.
func TestTell_KeepsTheOrder(t *testing.T) {
	e := &ear{}
	s := newSwitch(t, e)
	s.Locked(func() {
		for i, to := range []string{"1900", "1901"} {
			if _, err := s.Model.Do(model.Move{Action: "inbound", To: to}); err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				s.Model.Behind(func() { e.heard = append(e.heard, "then") })
			}
		}
	})
	if want := []string{"delivered", "then", "delivered"}; !slices.Equal(e.heard, want) {
		t.Errorf("heard %q, want %q", e.heard, want)
	}
}

func TestBreak_AsksTheFaces(t *testing.T) {
	s := newSwitch(t, &ear{})
	if err := s.Break(Fault{Kind: "itch"}); err != nil {
		t.Error(err)
	}
	for want, f := range map[string]Fault{
		"unknown fault": {Kind: "quake"}, "link 1": {Kind: "itch", Link: 1}, "seconds": {Kind: "hang"}, "no active call": {Kind: "forget", Calls: []string{"1"}},
	} {
		if err := s.Break(f); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want an error with %q", f, err, want)
		}
	}
}

func TestPick_UsesARuleAsOftenAsItSays(t *testing.T) {
	now := time.Unix(0, 0)
	rules := []*Rule{NewRule(Fault{Link: 2, Services: []string{"a"}, Device: "1000", Count: 1, Seconds: 1}, now)}
	fits := &Request{Link: 2, Service: "a", Devices: []string{"1000"}}
	for _, q := range []*Request{{Link: 1, Service: "a", Devices: fits.Devices}, {Link: 2, Service: "b", Devices: fits.Devices}, {Link: 2, Service: "a"}} {
		if Pick(rules, q, now, nil) != nil {
			t.Errorf("%+v falls under the rule", q)
		}
	}
	if Pick(rules, fits, now.Add(2*time.Second), nil) != nil || Pick(rules, fits, now, nil) == nil || Pick(rules, fits, now, nil) != nil {
		t.Error("the rule doesn't hold once, and in its time")
	}
}

// A port that can't be opened again refuses by closing what comes.
func TestPort_Refuses(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := newSwitch(t)
	taken := make(chan net.Conn)
	p := s.NewPort(1, l, nil, func(l net.Listener) {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			taken <- conn
		}
	})
	p.Open()
	s.Locked(func() { p.Refuse(time.Hour) })
	if conn, err := net.Dial("tcp", l.Addr().String()); err == nil { // else it was closed already
		if _, err := conn.Read(make([]byte, 1)); err == nil {
			t.Error("a refused connection brings something")
		}
		conn.Close()
	}
	s.Locked(p.Allow)
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	(<-taken).Close()
	conn.Close()
	p.Close()
	s.Work.Wait()
}

func TestRename(t *testing.T) {
	for _, r := range []Rename{RenameOff, RenameDistinct, RenameSwapped} {
		for link := 1; link <= 3; link++ {
			if got := r.Named(link, r.Name(link, 770001)); got != 770001 {
				t.Errorf("%s: link %d names call %d", r, link, got)
			}
		}
	}
}
