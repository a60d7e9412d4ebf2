package xsiviews

import (
	"testing"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsitest"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/transport/xsi"
)

var (
	call = xsitest.Call
	told = xsitest.CallEvent
)

// rig is Views with a fake state: events go in, and facts come out.
type rig struct {
	*testing.T
	xsitest.Sink
	views      *Views
	state      *xsitest.State
	subscribed map[string]bool
	anomalies  int
}

func newRig(t *testing.T) *rig {
	r := &rig{T: t, state: xsitest.NewState(), subscribed: make(map[string]bool)}
	r.views = New(Options{
		Users: xsiusers.New(r.state, xsitest.Domain, []xsi.Package{xsi.PackageAdvancedCall}), State: r.state,
		Subscribed:   func(device string) bool { return r.subscribed[device] },
		CountAnomaly: func(string) { r.anomalies++ },
	})
	return r
}

func (r *rig) watch(devices ...string) {
	for _, device := range devices {
		r.subscribed[device] = true
	}
}

// take maps an event, and keeps its facts.
func (r *rig) take(device string, data xsi.EventData) {
	r.Facts = append(r.Facts, r.views.Map(device, data)...)
}

// say maps an event, and describes the facts since the last Take.
func (r *rig) say(device string, data xsi.EventData) string {
	r.take(device, data)
	return r.Take()
}

// checkDrift runs a pass, and describes its facts.
func (r *rig) checkDrift() string {
	for _, device := range r.views.Devices() {
		if f := r.views.CheckDrift(device); f != nil {
			r.Submit(f)
		}
	}
	r.views.EndDriftPass()
	return r.Take()
}

func (r *rig) want(got, want string) {
	r.Helper()
	if got != want {
		r.Errorf("got  %s\nwant %s", got, want)
	}
}
