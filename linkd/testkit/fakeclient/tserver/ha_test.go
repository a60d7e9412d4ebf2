package tserver

import (
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// listeners are servers that only associate, and report a status each.
type listeners struct{ disabled sync.Map }

func (s *listeners) dial(_ context.Context, address string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		for {
			status := "normal"
			if _, disabled := s.disabled.Load(address); disabled {
				status = "disabled"
			}
			_, err := far.Write(frame("0001", "<SystemStatus><systemStatus>"+status+"</systemStatus></SystemStatus>"))
			if err != nil {
				return
			}
			respondFor(far, time.Second/2)
		}
	}()
	return near, nil
}

func respondFor(conn net.Conn, d time.Duration) {
	_ = conn.SetReadDeadline(time.Now().Add(d))
	for {
		invoke, e, err := readFrame(conn)
		if err != nil {
			return
		}
		if e.name() == "SystemRegister" {
			_, _ = conn.Write(frame(invoke, "<SystemRegisterResponse/>"))
		}
	}
}

func TestPairSelectsLinksByPriority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ha, network := new(HA), new(listeners)
		newServer := func(edge string) *TServer {
			return New(Options{HA: ha, Dial: network.dial, Links: []string{"switch", "voter", edge}, Priorities: map[string]int{edge: 3, "voter": 2, "switch": 1}})
		}
		east, west := newServer("east"), newServer("west")
		go east.Run(t.Context())
		go west.Run(t.Context())
		disable := func(address string) func() { return func() { network.disabled.Store(address, true) } }
		for _, step := range []struct {
			name       string
			do         func()
			primary    *TServer
			east, west string
		}{
			{"start", func() {}, east, "east", "west"},
			{"the primary's edge fails", disable("east"), west, "", "west"},
			{"both edges have failed", disable("west"), east, "voter", ""},
			{"the voter fails", disable("voter"), west, "", "switch"},
			{"all return", network.disabled.Clear, west, "east", "switch"},
			{"switchover", ha.SwitchOver, east, "east", "west"},
		} {
			step.do()
			time.Sleep(time.Minute)
			eastLink, _ := east.Link()
			westLink, _ := west.Link()
			if eastLink != step.east || westLink != step.west || ha.Primary() != step.primary {
				t.Fatalf("%s: links %q and %q, and east is primary: %t", step.name, eastLink, westLink, ha.Primary() == east)
			}
		}
	})
}
