package probe

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// association is one attempt to use a link. It is the sink of its connection.
type association struct {
	link config.Link
	conn *cstalink.Conn // nil: see err
	err  error
	info driver.Info
	// wanted is the number of monitors that it tried to start.
	wanted int
	// comparison is nil unless its events were compared with the first association's.
	comparison *comparison

	mu              sync.Mutex
	facts           uint64
	monitored       []string
	streams         map[string]*stream // of monitored
	ended           string             // the first device whose monitor the switch has ended
	refusal         string             // of the first monitor that failed
	events          int
	calls, linked   int // call events and snapshot calls; those with a linkage ID
	snapshots       int
	snapshotRefusal string
	details         int // calls that SnapshotCall described
	listed          int // calls that SnapshotDevice listed
	agents          bool
	callID          string // of any call
}

func (a *association) LastOrdinal() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.facts
}

func (a *association) AfterApplied(f func(bool)) { f(true) }

// SubmitRaw implements driver.Sink. It needs every event as a fact.
func (*association) SubmitRaw(driver.RawEvent) bool { return false }

func (a *association) Submit(f *fsmpb.Fact) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.facts++
	if s := a.streams[evidence.Device(f)]; s != nil {
		s.events = append(s.events, f)
		s.times = append(s.times, time.Now())
	}
	call := func(id, linkage string) {
		a.callID = cmp.Or(a.callID, id)
		if a.calls++; linkage != "" {
			a.linked++
		}
	}
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		a.noteMonitor(b.Monitor)
	case *fsmpb.Fact_DeviceSnapshot:
		s := b.DeviceSnapshot
		if s.CallsKnown {
			a.snapshots++
		}
		a.snapshotRefusal, a.agents, a.listed = cmp.Or(a.snapshotRefusal, s.Error), a.agents || s.AgentsKnown, a.listed+len(s.Calls)
		for _, c := range s.Calls {
			if call(c.Call, c.Linkage); c.Detailed {
				a.details++
			}
		}
	case *fsmpb.Fact_Call:
		a.events++
		call(b.Call.GetSubject().GetCall(), b.Call.Linkage)
	case *fsmpb.Fact_Agent, *fsmpb.Fact_Feature, *fsmpb.Fact_Private:
		a.events++
	}
}

func (a *association) noteMonitor(m *fsmpb.UpstreamMonitor) {
	switch {
	case m.Up && a.streams[m.Device] == nil:
		a.monitored = append(a.monitored, m.Device)
		a.streams[m.Device] = &stream{started: time.Now()}
	case m.Ended:
		a.ended = cmp.Or(a.ended, m.Device)
	case m.Value != "":
		a.refusal = cmp.Or(a.refusal, m.Device+": "+m.Category+"/"+m.Value)
	}
}

// stream returns a device's events so far.
func (a *association) stream(device string) (stream, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.streams[device]; s != nil {
		return *s, true
	}
	return stream{}, false
}

func (a *association) endedDevice() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.ended
}

func (a *association) isUsable() bool { return a.conn != nil && a.conn.Err() == nil && a.conn.Usable() }

// monitor requests monitors, and waits for the responses.
func (a *association) monitor(ctx context.Context, devices ...string) {
	if a.isUsable() {
		a.each(ctx, devices, a.conn.StartMonitor)
	}
}

func (a *association) unmonitor(ctx context.Context, devices ...string) {
	a.each(ctx, devices, func(device string, done func(bool)) { a.conn.StopMonitor(device, func() { done(true) }) })
}

func (a *association) watched() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.monitored)
}

// each makes a request for each device, in batches. It gives up after a batch without any success.
func (a *association) each(ctx context.Context, devices []string, request func(device string, done func(bool))) {
	for batch := range slices.Chunk(devices, maxSnapshots) {
		done, any := make(chan bool, len(batch)), false
		for _, device := range batch {
			request(device, func(ok bool) { done <- ok })
		}
		for range batch {
			select {
			case ok := <-done:
				any = any || ok
			case <-a.conn.Done():
				return
			case <-ctx.Done():
				return
			}
		}
		if !any {
			return
		}
	}
}

// releaseTime bounds the wait for the responses to MonitorStop.
const releaseTime = 30 * time.Second

// release records how associations have fared, stops their monitors and closes them, also after an interrupt.
func release(ctx context.Context, all ...*association) {
	all = slices.DeleteFunc(slices.Clone(all), func(a *association) bool { return a.conn == nil })
	for _, a := range all {
		a.info, a.err = a.conn.Info(), a.conn.Err() // some switches end the older association instead of refusing a new one
	}
	limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTime)
	defer cancel()
	for _, a := range all {
		a.unmonitor(limit, a.watched()...)
		a.conn.Close()
	}
}
