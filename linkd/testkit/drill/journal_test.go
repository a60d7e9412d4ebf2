package drill

import (
	"context"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// mark is a moment from which on every event is compared: calls that were up
// when the monitors began are told as they are, not as they came to be.
type mark struct {
	seq  uint64
	told []map[string]int
}

func (s *stage) mark() mark {
	m := mark{seq: s.Switch.Truth().Seq}
	for _, c := range s.TServers {
		n := map[string]int{}
		for device, told := range c.Journal() {
			n[device] = len(told)
		}
		m.told = append(m.told, n)
	}
	return m
}

// underWay bounds the events that were on their way to a client at a mark: four seconds'
// worth, as machines that run tests stand still now and then.
const underWay = 2000

// everyEventTold checks that each client was told since a mark, on each device's
// monitor, exactly what the switch did there, in order: nothing lost, nothing
// twice but what a replay repeats.
func (s *stage) everyEventTold(since mark) {
	s.t.Helper()
	told := make([]map[string][]tserver.Entry, len(s.TServers))
	s.until("there are 1,000 events to compare", func(context.Context) bool {
		n := 0
		for i, c := range s.TServers {
			told[i] = c.Journal()
			for device, have := range told[i] {
				n += len(have) - since.told[i][device]
			}
		}
		return n >= 1000
	})
	happened := map[string][]tserver.Entry{}
	for _, tr := range s.Switch.History(since.seq - min(since.seq, underWay)) {
		name := tserver.EventName(tr.Event)
		if name == "" {
			continue
		}
		for _, h := range tr.Heard {
			happened[h.Device] = append(happened[h.Device], tserver.Entry{Event: name, Subject: tr.Device})
		}
	}
	compared := 0
	for i, c := range s.TServers {
		for device, have := range told[i] {
			have = have[since.told[i][device]:]
			for k, e := range have {
				have[k].Subject = cstaface.Outside(e.Subject)
			}
			compared += len(have)
			s.follow(c.Name(), device, happened[device], have)
		}
	}
	s.t.Logf("%d events compared with what the switch did", compared)
}

// follow checks that what a client was told of a device is what happened there.
func (s *stage) follow(client, device string, happened, have []tserver.Entry) {
	s.t.Helper()
	if n := follows(happened, have); n < len(have) {
		s.historyAt(device)
		s.feedAt(device)
		s.t.Errorf("%s was told %v at %s after %d other events: lost, twice or out of order\nthe switch did %v\nit was told %v", client, have[n], device, n, happened, have)
	}
}

// follows says how many of have's entries are what happened, in order and without a gap: from
// anywhere on, and from anywhere before once more at each new link.
func follows(happened, have []tserver.Entry) int {
	next := make([]bool, len(happened)+1) // which of what happened may be told next
	for i, e := range have {
		if i == 0 || e.Link != have[i-1].Link {
			upTo := len(happened)
			for i > 0 && !next[upTo] {
				upTo--
			}
			for k := range upTo + 1 {
				next[k] = true
			}
		}
		is := false
		for k := len(happened); k > 0; k-- {
			h := happened[k-1]
			next[k] = next[k-1] && h.Event == e.Event && h.Subject == e.Subject
			is = is || next[k]
		}
		if next[0] = false; !is {
			return i
		}
	}
	return len(have)
}

func TestFollows(t *testing.T) {
	list := func(links ...string) (out []tserver.Entry) {
		for i, told := range links {
			for _, r := range told {
				out = append(out, tserver.Entry{Event: string(r), Link: i})
			}
		}
		return out
	}
	for _, c := range []struct {
		happened string
		told     []string
		follow   int
	}{
		{"abcdef", []string{"abcdef"}, 6},
		{"xxabcdefyy", []string{"abcdef"}, 6},
		{"qdabqd", []string{"qdabqd"}, 6},
		{"qdqdabqdqdx", []string{"qdqdabdqdx"}, 6},
		{"abcdef", []string{"abdef"}, 2},
		{"abcdef", []string{"abcbcdef"}, 3},
		{"abcdef", []string{"abc", "bcdef"}, 8},
		{"abcdef", []string{"abc", "def"}, 6},
		{"abcdef", []string{"abc", "ef"}, 3},
		{"abcdef", []string{"abc", "bdef"}, 4},
		{"abcdef", []string{"abcd", "bcd", "cdef"}, 11},
		{"abcabdef", []string{"cab", "cabd"}, 7}, // as "ca", and then without a "b", it would fit too
		{"", []string{"ab"}, 0},
		{"ab", nil, 0},
	} {
		if got := follows(list(c.happened), list(c.told...)); got != c.follow {
			t.Errorf("%q beside %q: %d follow, not %d", c.told, c.happened, got, c.follow)
		}
	}
}
