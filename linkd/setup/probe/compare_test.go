package probe

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// site is a switch with two links, whose messages a test can change.
type site struct {
	rate   float64
	more   string // settings of the switch
	testDN string
	// send delivers a message of the association with a number, from 1. Nil sends it as it is.
	send func(s *site, association int, message []byte, write func([]byte))

	pbx    *switchsim.Switch
	opened atomic.Int32
}

type changedConn struct {
	net.Conn
	site   *site
	number int
}

func (c changedConn) Write(frames []byte) (int, error) {
	for rest := frames; len(rest) > 0; {
		length := int(rest[2])<<8 | int(rest[3])
		c.site.send(c.site, c.number, bytes.Clone(rest[:length]), func(frame []byte) { _, _ = c.Conn.Write(frame) })
		rest = rest[length:]
	}
	return len(frames), nil
}

func (s *site) probe(t *testing.T) string {
	shared, err := config.ParseShared("pbx.hcl", []byte(strings.Replace(file, "  dn_range", s.more+"\nlink \"b\" { address = \"192.0.2.2:1040\" }\ndn \"7000\" { kind = \"acd\" }\ndn_range", 1)))
	if err != nil {
		t.Fatal(err)
	}
	port := grouptest.NewPipes()
	face := cstaface.Options{Links: []net.Listener{port}}
	if s.send != nil {
		face.Wrap = func(c net.Conn) net.Conn { return changedConn{c, s, int(s.opened.Add(1))} }
	}
	s.pbx, err = switchsim.New(switchsim.Options{Seed: 1, Agents: 10, Rate: s.rate, CSTA: face})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = s.pbx.Run(t.Context()) }()
	report := Run(t.Context(), Options{
		Switch: &shared.Switches[0], Nodes: 3, Listen: time.Minute, TestDN: s.testDN,
		Dial: func(context.Context, string) (net.Conn, error) { return port.Dial("192.0.2.9"), nil },
	})
	time.Sleep(time.Minute) // for delayed messages
	return strings.Join(strings.Fields(report.String()), " ")
}

func isEvent(frame []byte) bool { return string(frame[4:8]) == "9999" }

// spare is the number of the association on link b.
const spare = 4

func passive(silent int) func(*site, int, []byte, func([]byte)) {
	return func(_ *site, association int, frame []byte, write func([]byte)) {
		if association != silent || !isEvent(frame) {
			write(frame)
		}
	}
}

func namesTrunksPerLink(_ *site, association int, frame []byte, write func([]byte)) {
	if association == spare {
		frame = bytes.ReplaceAll(frame, []byte(">+1"), []byte(">T1"))
	}
	write(frame)
}

func lagsOnTheSpare() func(*site, int, []byte, func([]byte)) {
	lag := 1500 * time.Millisecond
	return func(_ *site, association int, frame []byte, write func([]byte)) {
		if association != spare || !isEvent(frame) {
			write(frame)
			return
		}
		lag++ // keeps the order
		time.AfterFunc(lag, func() { write(frame) })
	}
}

func TestProbeSaysOnlyWhatItHasSeen(t *testing.T) {
	const trial = "trial = true\ntrial_associations = 2\ntrial_monitors = 5"
	for want, s := range map[string]*site{
		"hot standby yes: 3 associations":                      {rate: 1},
		"hot standby yes: 2 associations":                      {rate: 1, more: trial},
		"hot standby unknown: no call was seen":                {},
		"link b can lose events: it accepts monitors":          {rate: 1, send: passive(spare)},
		"no: a failover to link b can lose events: it accepts": {rate: 1, more: trial, send: passive(3)},
		"older monitor ENDED":                                  {rate: 1, more: trial, send: passive(1)},
		"status normal, 1 of 1 monitors":                       {more: trial},
		"no: only the newest monitor":                          {rate: 1, send: passive(1)},
		`on the active link, and "T`:                           {rate: 1, send: namesTrunksPerLink},
		`monitor_lag = "2s"`:                                   {rate: 1, send: lagsOnTheSpare()},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if report := s.probe(t); !strings.Contains(report, want) {
					t.Error(report)
				}
			})
		})
	}
}

func TestProbeTouchesOneDNIfANewMonitorEndsTheOlder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{testDN: "1007", send: func(s *site, association int, frame []byte, write func([]byte)) {
			write(frame)
			if association == 2 && bytes.Contains(frame, []byte("MonitorStartResponse")) {
				go func() { _ = s.pbx.Break(switchsim.Fault{Kind: "stopmonitor", Association: 1, Device: "1007"}) }()
			}
		}}
		report := s.probe(t)
		for _, want := range []string{"1 of 1 monitors", "ENDED by a new one", "DN 1007", "hot standby no", `standby = "warm"`} {
			if !strings.Contains(report, want) {
				t.Errorf("the report lacks %q: %s", want, report)
			}
		}
	})
}

func TestEqualEventsAtTheStartShiftNoPair(t *testing.T) {
	began := time.Now()
	// Each letter is an event, 0.3 s after the one before it. A space is none.
	streamOf := func(letters string) (s stream) {
		for i, letter := range letters {
			if letter != ' ' {
				s.events = append(s.events, &fsmpb.Fact{Body: &fsmpb.Fact_Other{Other: &fsmpb.OtherEvent{Name: string(letter)}}})
				s.times = append(s.times, began.Add(time.Duration(i)*300*time.Millisecond))
			}
		}
		return s
	}
	for _, test := range []struct {
		active, own string
		agree       bool
	}{
		{"ppppppxpppy", " pppppxpppy", true},
		{"  ppppxpppy", "ppppppxpppy", true},
		{"ppppppxpppy", " pppppxp py", false},
		{"ppppppppppp", "", false},
	} {
		from, end := began.Add(warmUp), began.Add(time.Minute)
		active, own := commonStart(streamOf(test.active), streamOf(test.own), from, end)
		c := newComparison()
		c.add(active, own, from, end)
		if agree := c.fault() == ""; agree != test.agree {
			t.Errorf("%q and %q: %s", test.active, test.own, c)
		}
	}
}
