package ctl

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/holdline/holdline/transport/api/apipb"
)

// reader takes what is written, and does something after each time.
type reader struct {
	bytes.Buffer
	then []func()
}

func (r *reader) Write(p []byte) (int, error) {
	if len(r.then) > 0 {
		r.then[0]()
		r.then = r.then[1:]
	}
	return r.Buffer.Write(p)
}

// What is raised, and then each change, once; what was over before isn't news.
func TestFollowAlarms(t *testing.T) {
	f := newFake()
	change := func(how func()) func() {
		return func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.alarms = slices.Clone(f.alarms)
			how()
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &reader{then: []func(){
		change(func() { f.alarms[1] = proto.CloneOf(f.alarms[1]); f.alarms[1].ClearedMs = now }),
		change(func() {
			f.alarms = append(f.alarms, &apipb.AlarmInfo{Id: 8, Name: "link_lost", Object: "a", Health: "degraded", Text: "link a is down", RaisedMs: now})
		}),
		cancel,
	}}
	t.Setenv("LINKCTL_ENDPOINTS", serve(t, f))
	code := Run(ctx, Std{strings.NewReader(""), out, io.Discard}, []string{"linkctl", "alarms", "--follow"})
	const want = `2026-05-04 10:10:30.123  degraded   n2 has 901 MiB of 20470 MiB free on its data disk
  free disk space under /var/lib/holdline on that node: it exits if it cannot write its Raft log
2026-05-04 10:20:30.123  cleared    n2 has 901 MiB of 20470 MiB free on its data disk
2026-05-04 10:20:30.123  degraded   link a is down
`
	if code != exitInterrupted || out.String() != want {
		t.Errorf("exit status %d, got\n%swant\n%s", code, out.String(), want)
	}
}
