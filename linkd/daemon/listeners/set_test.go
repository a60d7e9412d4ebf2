package listeners

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

type fakePort struct {
	net.Listener
	release func()
}

func (p fakePort) Close() error {
	p.release()
	return nil
}

// fakeListen has one host address, local, and port 80 in use.
func fakeListen() func(string) (net.Listener, error) {
	var used sync.Map
	used.Store("80", true)
	return func(address string) (net.Listener, error) {
		host, port, _ := net.SplitHostPort(address)
		if host != "" && host != "local" {
			return nil, errors.New("not an address of this host")
		}
		if _, taken := used.LoadOrStore(port, true); taken {
			return nil, errors.New("in use")
		}
		return fakePort{release: sync.OnceFunc(func() { used.Delete(port) })}, nil
	}
}

// blocks reads items of the form NAME=ADDRESS.
func blocks(text string) (all []Block) {
	for item := range strings.FieldsSeq(text) {
		name, address, _ := strings.Cut(item, "=")
		all = append(all, Block{Name: name, Options: item, addresses: []string{address}})
	}
	return all
}

func TestUpdateTouchesOnlyChangedListeners(t *testing.T) {
	const before = "a=local:1 b=:2"
	for _, c := range []struct {
		next, started string
		fails         bool
	}{
		{next: "b=:2 a=local:1"},
		{next: "b=:2"},
		{next: "a=local:1 b=:2 c=:3", started: "c"},
		{next: "a=:1 b=:2", started: "a"},
		{next: "a=:2 b=:1", started: "ab"},
		{next: "c=:3 d=:80", fails: true},
		{next: "a=elsewhere:1", fails: true},
		{next: "b=:2 c=local:2", fails: true},
		{next: "b=:2 broken=:1", started: "a", fails: true},
	} {
		var running sync.WaitGroup
		registry, started := prometheus.NewRegistry(), ""
		s := NewSet(fakeListen(), registry)
		end := s.Serve(t.Context(), func(l *Listener, metrics prometheus.Registerer) (*Server, error) {
			err := metrics.Register(prometheus.NewCounter(prometheus.CounterOpts{Name: l.Name}))
			if err != nil || l.Name == "broken" {
				return nil, errors.New("cannot serve")
			}
			started += l.Name
			return &Server{Serve: func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }}, nil
		}, &running, func(what string, err error) { t.Errorf("%s: %v", what, err) })
		if err := s.Update(blocks(before)); err != nil {
			t.Fatal(err)
		}
		started = ""
		err := s.Update(blocks(c.next))
		want := blocks(c.next)
		if c.fails {
			want = blocks(before)
		}
		if (err != nil) != c.fails || started != c.started {
			t.Errorf("%s: started %q, error %v", c.next, started, err)
		}
		metrics, _ := registry.Gather()
		if !slices.EqualFunc(s.All(), want, (*Listener).equal) || len(metrics) != len(want) {
			t.Errorf("%s: has %v with %d metrics", c.next, s.All(), len(metrics))
		}
		end()
		running.Wait()
	}
}

func TestWithheldPortsAreTriedAndOpenedLater(t *testing.T) {
	withCSTA := func(text string) []Block {
		all := blocks(text)
		all[0].Kind = "csta_listener"
		return all
	}
	s := NewSet(fakeListen(), prometheus.NewRegistry())
	s.WithholdCTI()
	if err := s.Update(withCSTA("csta=:80")); err == nil {
		t.Error("a port in use was not reported")
	}
	if err := s.Update(withCSTA("csta=:1 app=:2")); err != nil || len(s.All()) != 1 {
		t.Errorf("%d listeners are open, want 1; error: %v", len(s.All()), err)
	}
	if err := s.OpenCTI(); err != nil || len(s.All()) != 2 {
		t.Errorf("%d listeners are open, want 2; error: %v", len(s.All()), err)
	}
}
