package operator

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"regexp"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/iolock"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

const (
	debugLimit   = 20 * time.Second // for the files of one node
	mostMonitors = 10_000           // in a file
)

// Debug implements the call of this name: each node makes its own files.
func (s *Service) Debug(ctx context.Context, req *connect.Request[apipb.DebugRequest], out *connect.ServerStream[apipb.DebugFile]) error {
	var mu iolock.Mutex
	send := func(f *apipb.DebugFile) error {
		mu.Lock()
		defer mu.Unlock()
		return out.Send(f)
	}
	if err := s.files(ctx, req.Msg.Numbers, send); err != nil || req.Msg.Local {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, debugLimit)
	defer cancel()
	var asked sync.WaitGroup
	defer asked.Wait()
	for _, n := range s.known(s.o.Replica.View()) {
		asked.Go(func() {
			stream, err := s.o.Dial(n).Debug(ctx, connect.NewRequest(&apipb.DebugRequest{Numbers: req.Msg.Numbers, Local: true}))
			if err == nil {
				defer stream.Close()
				for stream.Receive() {
					if send(stream.Msg()) != nil {
						return // nobody takes them any more
					}
				}
				err = stream.Err()
			}
			if err != nil {
				_ = send(&apipb.DebugFile{Node: n.Id, Error: api.Attempt{Err: err}.Reason()})
			}
		})
	}
	return nil
}

// files are this node's.
func (s *Service) files(ctx context.Context, numbers bool, send func(*apipb.DebugFile) error) error {
	v := s.o.Replica.View()
	tell := func(name string, content []byte, err error) error {
		f := &apipb.DebugFile{Node: s.o.NodeID, Name: name, Content: content}
		if err != nil {
			f.Error = err.Error()
		}
		return send(f)
	}
	for _, one := range s.answers(ctx, v, numbers) {
		content, err := protojson.MarshalOptions{Multiline: true, UseProtoNames: true}.Marshal(one.answer)
		if err := tell(one.name+".json", content, err); err != nil {
			return err
		}
	}
	for name, profile := range map[string]string{"goroutines.txt": "goroutine", "heap.pprof": "heap"} {
		var b bytes.Buffer
		err := pprof.Lookup(profile).WriteTo(&b, map[string]int{"goroutine": 1}[profile])
		if err := tell(name, b.Bytes(), err); err != nil {
			return err
		}
	}
	for name, content := range s.o.Files() {
		if err := tell(name, content, nil); err != nil {
			return err
		}
	}
	if err := tell("audit.txt", s.audit(v, numbers), nil); err != nil {
		return err
	}
	return tell("log.txt", s.lastLines(v, numbers), nil)
}

type answer struct {
	name   string
	answer proto.Message
}

// answers are what this node says to operators, with numbers hidden that aren't asked for.
func (s *Service) answers(ctx context.Context, v *fsm.State, numbers bool) []answer {
	status, text := s.own(ctx, true), s.maskAny(v, numbers)
	for _, sw := range status.Switches {
		for i, d := range sw.Unheard {
			sw.Unheard[i] = s.mask(v, sw.Name, numbers).Device(d)
		}
	}
	for _, m := range status.Members {
		for _, f := range m.Findings {
			f.Text = hideNumbers(f.Text, text)
		}
	}
	sessions, _ := s.Sessions(ctx, connect.NewRequest(&apipb.SessionsRequest{})) // which fail only where the leader is to answer
	intents, _ := s.Intents(ctx, connect.NewRequest(&apipb.IntentsRequest{}))
	for _, i := range intents.Msg.Intents {
		i.Device = s.mask(v, i.Switch, numbers).Device(i.Device)
	}
	monitors := &apipb.MonitorsResponse{Applied: s.applied(v)}
	for m := range v.Monitors() {
		if len(monitors.Monitors) == mostMonitors {
			break
		}
		i := monitorInfo(v, m)
		i.Device = s.mask(v, m.Switch, numbers).Device(i.Device)
		monitors.Monitors = append(monitors.Monitors, i)
	}
	alarms, _ := s.Alarms(ctx, nil)
	for _, a := range alarms.Msg.Alarms {
		a.Text, a.Object = hideNumbers(a.Text, text), hideNumbers(a.Object, text)
	}
	links := s.o.Links()
	for _, l := range links {
		l.LastError = hideNumbers(l.LastError, text)
		for _, b := range l.BrokenAssumptions {
			b.Text = hideNumbers(b.Text, text)
		}
	}
	return []answer{
		{"status", status}, {"alarms", alarms.Msg}, {"links", &apipb.LinksResponse{Applied: s.applied(v), Links: links}}, {"sessions", sessions.Msg},
		{"monitors", monitors}, {"intents", intents.Msg}, {"failover", &apipb.FailoverResponse{Applied: s.applied(v), Failover: s.lastFailover(), GapHistory: gapHistory(v, nil)}},
	}
}

// maskAny is for texts that don't say of which switch they speak.
func (s *Service) maskAny(v *fsm.State, numbers bool) trace.Mask {
	return trace.Mask{Numbers: numbers, Own: func(id string) (own string) {
		for sw := range v.Switches() {
			own = cmp.Or(own, s.mask(v, sw.Name, false).Own(id))
		}
		return own
	}}
}

// audit is what operators did.
func (s *Service) audit(v *fsm.State, numbers bool) []byte {
	var b strings.Builder
	mask := s.maskAny(v, numbers)
	for a := range v.ActionsAfter(0) {
		fmt.Fprintf(&b, "%s %s from %s on %s: %s: %s\n", time.UnixMilli(a.TimeMs).UTC().Format(logbook.TimeFormat), a.Who, a.From, a.Node, hideNumbers(a.What, mask), hideNumbers(stored.Text(a.Outcome), mask))
	}
	return []byte(b.String())
}

// lastLines are the last lines of this node's log.
func (s *Service) lastLines(v *fsm.State, numbers bool) []byte {
	var b strings.Builder
	mask := s.maskAny(v, numbers)
	for _, l := range s.o.Logbook.Last() {
		l.Write(&b, func(p logbook.Pair) string {
			switch {
			case p.Figure || slices.Contains(harmless, p.Key):
				return p.Value
			case p.Key == "device":
				return mask.Device(p.Value)
			}
			return hideNumbers(p.Value, mask)
		})
	}
	return []byte(b.String())
}

// harmless are keys of the log whose values are never a person's number.
var harmless = []string{
	"node", "member", "leader", "link", "switch", "listener", "address", "peer", "peer_now", "cluster", "dir", "files", "again_in", "log_level",
	"state", "status", "service", "message", "position", "identity", "client", "epoch", "term",
}

// numberIn is a number as people write it, too: 0170 666-1237.
var numberIn = regexp.MustCompile(`[+]?[0-9](?:[ ()/-]{0,2}[0-9]){4,}`)

// hideNumbers hides what may be a number in a text that people wrote the frame of: errors,
// reasons. It hides too much rather than too little, but for ports.
func hideNumbers(text string, mask trace.Mask) string {
	var b strings.Builder
	at := 0
	for _, m := range numberIn.FindAllStringIndex(text, -1) {
		b.WriteString(text[at:m[0]])
		at = m[1]
		if m[0] > 1 && text[m[0]-1] == ':' && (text[m[0]-2] >= '0' && text[m[0]-2] <= '9' || text[m[0]-2] == ']') && m[1]-m[0] == 5 {
			b.WriteString(text[m[0]:m[1]])
		} else {
			b.WriteString(mask.Device(text[m[0]:m[1]]))
		}
	}
	return b.String() + text[at:]
}
