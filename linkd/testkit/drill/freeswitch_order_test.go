package drill

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/freeswitchtest"
)

// eventHeader returns a header of an event in the plain format.
func eventHeader(event, name string) string {
	_, value, _ := strings.Cut("\n"+event, "\n"+name+": ")
	value, _, _ = strings.Cut(value, "\n")
	value, _ = url.PathUnescape(value) // FreeSWITCH encodes every percent sign
	return value
}

// TestRealFreeSWITCHOrder tests what a failover's proof of continuity assumes of FreeSWITCH, without
// Holdline. Under calls, three connections subscribe a second apart and send fences. One reads slowly.
func TestRealFreeSWITCHOrder(t *testing.T) {
	const connections, subscription = 3, "event plain CHANNEL_CREATE CHANNEL_ANSWER CHANNEL_BRIDGE CHANNEL_HANGUP CHANNEL_DESTROY CUSTOM callcenter::info drill::fence"
	pbx := newFreeSWITCH(t, t.Fatalf)
	people := staff(t.Context(), pbx.Phones)
	must(t, pbx.Start(t.Context()))
	var playing, running sync.WaitGroup
	playing.Go(func() { _ = people.playThroughKills(nil, phoneFlows, 3*len(phoneFlows), 0, 10) }) // only a kill can fail
	var streams [connections][]string
	var fences [connections]int
	idle := make(chan struct{})
	for i := range connections {
		s, err := freeswitchtest.Connect(pbx.ESL)
		must(t, err)
		defer s.Close()
		_, err = s.Ask(subscription)
		must(t, err)
		running.Go(func() {
			for {
				select {
				case <-idle:
					return
				case <-time.After(20 * time.Millisecond):
					fences[i]++
					fmt.Fprintf(s, "sendevent CUSTOM\nEvent-Subclass: drill::fence\nFence: %d %d\n\n", i, fences[i])
				}
			}
		})
		running.Go(func() {
			for kind, event, err := s.Next(); err == nil && eventHeader(event, "Fence") != "last"; kind, event, err = s.Next() {
				if kind == "text/event-plain" {
					streams[i] = append(streams[i], event)
				}
				if i == 1 && len(streams[i])%500 == 1 {
					time.Sleep(500 * time.Millisecond)
				}
			}
		})
		time.Sleep(time.Second)
	}
	playing.Wait()
	awaitNoChannels(t, pbx)
	close(idle)
	time.Sleep(2 * time.Second) // the last fences are on other connections than the next one
	s, err := freeswitchtest.Connect(pbx.ESL)
	must(t, err)
	defer s.Close()
	_, err = s.Ask("sendevent CUSTOM\nEvent-Subclass: drill::fence\nFence: last")
	must(t, err)
	running.Wait()

	all := streams[0]
	for i, stream := range streams {
		if len(stream) == 0 || !slices.Equal(stream, all[max(0, len(all)-len(stream)):]) {
			t.Errorf("the %d events of connection %d are not the last of the first connection's %d", len(stream), i, len(all))
		}
	}
	seen, received := map[int]bool{}, [connections]int{}
	last, holes, steps := 0, 0, 0
	for _, event := range all {
		n, _ := strconv.Atoi(eventHeader(event, "Event-Sequence"))
		if seen[n] || n == 0 || eventHeader(event, "Core-UUID") != eventHeader(all[0], "Core-UUID") {
			t.Errorf("Core-UUID and Event-Sequence do not identify this event:\n%s", event)
		}
		if n < last {
			steps++
		} else if n > last+1 {
			holes++
		}
		seen[n], last = true, n
		var from int
		if _, err := fmt.Sscan(eventHeader(event, "Fence"), &from); err == nil {
			received[from]++
		}
	}
	if received != fences {
		t.Errorf("the connections sent %v fences, and the first received %v", fences, received)
	}
	t.Logf("%d events in the same order on each connection, with %v fences; the numbers had %d holes and %d steps back", len(all), fences, holes, steps)
}

// A node takes its stream for complete while fewer than 50,000 events separate two fences. That needs
// FreeSWITCH to keep 100,000 for a connection that does not read.
func TestRealFreeSWITCHKeepsEventsForASlowReader(t *testing.T) {
	const events = 100000
	pbx := newFreeSWITCH(t, t.Fatalf)
	must(t, pbx.Start(t.Context()))
	var sockets [2]*freeswitchtest.Socket
	for i := range sockets {
		var err error
		sockets[i], err = freeswitchtest.Connect(pbx.ESL)
		must(t, err)
		defer sockets[i].Close()
	}
	reader, sender := sockets[0], sockets[1]
	_, err := reader.Ask("event plain CUSTOM drill::fence")
	must(t, err)
	for range events {
		_, err = sender.Ask("sendevent CUSTOM\nEvent-Subclass: drill::fence")
		must(t, err)
	}
	for i := range events {
		if kind, _, err := reader.Next(); kind != "text/event-plain" {
			t.Fatalf("after %d events: %q, %v", i, kind, err)
		}
	}
}
