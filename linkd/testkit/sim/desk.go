package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const deskAgent, deskColleague = "1901", "1902"

// shape is the states of the agent and the colleague in each of their calls, oldest call first.
type shape string

const (
	talking     shape = "1901 connected"
	ringing     shape = "1901 hold; 1901 connected, 1902 alerting"
	consulting  shape = "1901 hold; 1901 connected, 1902 connected"
	alternated  shape = "1901 connected; 1901 hold, 1902 connected"
	conferenced shape = "1901 connected, 1902 connected"
	transferred shape = "1902 connected"
	handedOn    shape = "1902 alerting"
)

// deskStep is a request and its effect. Without a service, the colleague answers.
type deskStep struct {
	service string
	effect  shape
}

var (
	consult = deskStep{"ConsultationCall", ringing}
	answer  = deskStep{"", consulting}

	consultations = [][]deskStep{
		{consult, answer, {"AlternateCall", alternated}, {"TransferCall", transferred}},
		{consult, answer, {"ConferenceCall", conferenced}},
		{consult, {"ReconnectCall", talking}, consult, answer, {"ReconnectCall", talking}, consult, {"TransferCall", handedOn}},
		{consult, answer, {"AlternateCall", alternated}, {"AlternateCall", consulting}, {"TransferCall", transferred}},
	}
)

// desk leads one consultation after another through the first T-Server. It repeats a request until
// it has its effect, and the cluster is not whole before that.
type desk struct {
	w       *world
	rnd     *rand.Rand
	refused atomic.Pointer[string] // the last failure of the present step
	stepped *time.Time             // world.settled at the last step
	// uncertain says that a request of this consultation may still reach the switch.
	uncertain bool
	// alternatedWith has the parameters of this consultation's last successful AlternateCall.
	alternatedWith string
}

func newDesk(w *world) attachment { return &desk{w: w, rnd: rand.New(rand.NewPCG(w.o.Seed, 7))} }

func (k *desk) settings(*machine) string { return "" }
func (k *desk) disagreement() string     { return "" }
func (k *desk) disturb()                 {}
func (k *desk) check(*episodeRun)        {}

func (k *desk) lacks() string {
	if why := k.refused.Load(); why != nil {
		return *why
	}
	return ""
}

func (k *desk) run(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		k.awaitTraffic(ctx)
		k.w.hangUp(deskAgent)
		k.w.hangUp(deskColleague)
		k.w.do(model.Move{Action: "inbound", Device: fmt.Sprintf("+1901%07d", i), To: deskAgent})
		clock.Sleep(ctx, step)
		k.w.awaitPace(callsAt(deskAgent))
		k.awaitTraffic(ctx)
		k.w.do(model.Move{Action: "answer", Device: deskAgent})
		k.uncertain, k.alternatedWith = false, ""
		before := talking
		for _, s := range consultations[(i+int(k.w.o.Seed%4))%len(consultations)] {
			if k.pause(ctx); !k.take(ctx, before, s) {
				break
			}
			before = s.effect
		}
		k.pause(ctx)
	}
}

func (k *desk) awaitTraffic(ctx context.Context) {
	for ctx.Err() == nil && k.w.paused() {
		clock.Sleep(ctx, step)
	}
}

// pause waits until the next step is due.
func (k *desk) pause(ctx context.Context) {
	if !k.w.o.Stepwise {
		clock.Sleep(ctx, step+k.w.o.userSpread()+time.Duration(k.rnd.Int64N(int64(3*time.Second))))
	}
	for now := k.w.settled.Load(); k.w.o.Stepwise && ctx.Err() == nil && (now == nil || now == k.stepped); now = k.w.settled.Load() {
		clock.Sleep(ctx, step)
	}
	k.stepped = k.w.settled.Load()
	k.w.awaitPace(callsAt(deskAgent))
	k.awaitTraffic(ctx)
}

// take takes a step, and reports whether the consultation can go on.
func (k *desk) take(ctx context.Context, before shape, s deskStep) bool {
	defer k.refused.Store(nil)
	if s.service == "" {
		k.w.do(model.Move{Action: "answer", Device: deskColleague})
	}
	for s.service != "" && ctx.Err() == nil && k.shape() == before {
		err := k.ask(ctx, s.service)
		if err == nil {
			k.refused.Store(nil)
		}
		clock.Sleep(ctx, 3*step) // a feature code or a ringing phone takes a moment
		for ctx.Err() == nil && strings.Contains(string(k.shape()), string(model.Initiated)) {
			clock.Sleep(ctx, step)
		}
		refusal, now := errors.As(err, new(tserver.Refusal)) && !errors.Is(err, unknownOutcome), k.shape()
		switch k.uncertain = k.uncertain || err != nil && !refusal; {
		case k.uncertain:
		case err == nil && now == before:
			k.w.fail("%s succeeded, but the switch still has %q", s.service, now)
		case refusal && now == s.effect:
			k.w.fail("the switch has executed %s, but the client received: %v", s.service, err)
		}
		if err != nil {
			k.w.note("DESK in %q: %v", now, err)
			k.refused.Store(new(fmt.Sprintf("the desk is stuck in %q: %v", now, err)))
		}
	}
	if k.shape() != s.effect {
		k.w.note("DESK gives up in %q, after %q from %q", k.shape(), s.service, before)
		return false
	}
	k.w.count(func(r *Result) { r.Steps++ })
	return true
}

// ask names the calls as the client knows them.
func (k *desk) ask(ctx context.Context, service string) error {
	calls := map[string]string{}
	for _, p := range k.w.client.Told() {
		if p.Device == deskAgent {
			calls[p.State] = p.Call
		}
	}
	connection := func(element, state string) string {
		return fmt.Sprintf("<%s><callID>%s</callID><deviceID>%s</deviceID></%[1]s>", element, calls[state], deskAgent)
	}
	parameters := connection("heldCall", "hold") + connection("activeCall", "connected")
	switch service {
	case consult.service:
		parameters = connection("existingCall", "connected") + "<consultedDevice>" + deskColleague + "</consultedDevice>"
	case "ReconnectCall":
		parameters = connection("activeCall", "connected") + connection("heldCall", "hold")
	}
	// Without the last alternation's events, the client would request a state that the switch already has.
	isStale := service == "AlternateCall" && parameters == k.alternatedWith
	if isStale || strings.Contains(parameters, "<callID></callID>") {
		return fmt.Errorf("the client does not know the calls for %s, only %v: %w", service, calls, tserver.Refusal{})
	}
	ctx, cancel := context.WithTimeout(ctx, responseLimit/2)
	defer cancel()
	err := k.w.client.Ask(ctx, service, parameters)
	if err == nil && service == "AlternateCall" {
		k.alternatedWith = parameters
	}
	return err
}

func (k *desk) shape() shape {
	var calls []string
	k.w.pbx.Locked(func() {
		for _, c := range k.w.pbx.Model.Calls.All() {
			parties := slices.DeleteFunc([]string{deskAgent, deskColleague}, func(device string) bool { return c.At(device) == nil })
			for i, device := range parties {
				parties[i] += " " + string(c.State(device))
			}
			if len(parties) > 0 {
				calls = append(calls, strings.Join(parties, ", "))
			}
		}
	})
	return shape(strings.Join(calls, "; "))
}
