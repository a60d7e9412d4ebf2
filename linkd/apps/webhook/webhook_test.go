package webhook

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/prometheus/client_golang/prometheus"
)

// rig is a leader with one webhook, and its receiver.
type rig struct {
	*grouptest.PBX
	hooks *Webhooks
	stop  func()

	mu       sync.Mutex
	respond  func(w http.ResponseWriter, body string) bool // true: it has failed the request
	bodies   []string                                      // that were accepted
	attempts int
	delay    time.Duration // until a request is handled
}

func inBubble(t *testing.T, change func(*Options), test func(*rig)) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		r, pipes := &rig{PBX: grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")}, grouptest.NewPipes()
		o := setting.Of[Options](nil)
		o.Name, o.Switch, o.URL, o.SecretFile = "crm", grouptest.Switch, "http://receiver/SECRET", secret
		change(&o)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{o.Subscription()}}}})
		r.Watch("1001")
		server := &http.Server{Handler: r}
		go func() { _ = server.Serve(pipes) }()
		defer server.Close()
		r.hooks, _ = New([]Options{o}, Deps{
			Replica: r.Member, Log: r.Member, Activity: new(activity.Register), Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
			Dial: func(context.Context, string) (net.Conn, error) { return pipes.Dial("10.0.0.1"), nil },
		})
		r.lead()
		defer func() { r.stop() }()
		test(r)
	})
}

// lead starts sending with what the state has, as a new leader does.
func (r *rig) lead() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = r.hooks.Lead(ctx, 1) })
	r.stop = func() { cancel(); running.Wait() }
}

func (r *rig) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	delay := r.delay
	r.mu.Unlock()
	select {
	case <-time.After(delay):
	case <-req.Context().Done():
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attempts++; req.URL.Path != "/SECRET" {
		r.T.Errorf("a redirect to %s was followed", req.URL)
	}
	if r.respond == nil || !r.respond(w, string(body)) {
		r.bodies = append(r.bodies, string(body))
	}
}

// fail makes the receiver respond with a status to the bodies that have a text. 0: it accepts all.
func (r *rig) fail(status int, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.respond = func(w http.ResponseWriter, body string) bool {
		if status == 0 || !strings.Contains(body, text) {
			return false
		}
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		return true
	}
}

// call reports a call that is answered and ends.
func (r *rig) call(name string, data ...byte) {
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_CONNECTION_CLEARED} {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: typ, Via: "1001", Subject: &fsmpb.SwitchConn{Call: name, Device: "1001"}, Data: &fsmpb.CallData{UserData: data}, DataPresent: true,
			Calling: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "5550100"}, Called: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "1001"},
		}}})
	}
}

// after lets time pass, and returns the accepted sequence numbers by call, and the resets' reasons.
func (r *rig) after(d time.Duration) map[string]string {
	synctest.Sleep(d)
	r.mu.Lock()
	defer r.mu.Unlock()
	got := make(map[string]string)
	for _, body := range r.bodies {
		var e appevent.Event
		if _ = json.Unmarshal([]byte(body), &e); e.Call != nil {
			got[e.Call.ID] += fmt.Sprint(e.Sequence)
		} else {
			got[e.Type] += e.Reason
		}
	}
	return got
}

func defaults(*Options) {}

func TestSignatureIsThatOfStandardWebhooks(t *testing.T) {
	key, _ := base64.StdEncoding.DecodeString("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	h := make(http.Header)
	sign(h, message{id: "msg_p5jXN8AQM9LWM0D4loKWxJek", body: []byte(`{"test": 2432232314}`)}, time.Unix(1614265330, 0), [][]byte{key, key})
	const want = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
	if got := h.Get("webhook-signature"); got != want+" "+want {
		t.Errorf("got %s", got)
	}
}

func TestBacklogOutlastsTheReceiverAndTheLeader(t *testing.T) {
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusTemporaryRedirect} {
		inBubble(t, defaults, func(r *rig) {
			r.fail(status, "")
			for i := range 300 { // more than the window
				r.call(fmt.Sprint(i))
			}
			r.after(5 * time.Minute)
			if troubles := r.hooks.Troubles(true); len(troubles) != 1 || strings.Contains(troubles[0].Condition, "SECRET") || r.attempts > 50 {
				t.Errorf("%d attempts; troubles: %v", r.attempts, troubles)
			}
			r.stop()
			r.lead()
			r.fail(0, "")
			got := r.after(time.Minute)
			for id := 1; id <= 300; id++ {
				if got[fmt.Sprint(id)] != "1234" {
					t.Fatalf("call %d: events %s", id, got[fmt.Sprint(id)])
				}
			}
			if n, troubles := backlog(r.View(), "crm"), r.hooks.Troubles(true); n != 0 || len(troubles) > 0 {
				t.Errorf("afterwards: backlog %d, troubles %v", n, troubles)
			}
		})
	}
}

func TestRejectedEventHoldsUpOnlyItsCall(t *testing.T) {
	inBubble(t, defaults, func(r *rig) {
		r.fail(http.StatusInternalServerError, `"call":{"id":"1","sequence":2`)
		r.call("x")
		r.after(time.Hour)
		r.call("y")
		if got := r.after(time.Second); got["1"] != "1" || got["2"] != "1234" {
			t.Errorf("got %v", got)
		}
		r.stop()
		r.fail(0, "")
		r.lead()
		if got := r.after(time.Second); got["1"] != "1234" || got["2"] != "1234" {
			t.Errorf("after a failover: %v", got)
		}
	})
}

func TestGatewayErrorOfOneCallDelaysNoOther(t *testing.T) {
	inBubble(t, defaults, func(r *rig) {
		r.fail(http.StatusBadGateway, `"call":{"id":"1"`)
		r.call("x")
		r.after(time.Hour)
		r.call("y")
		if got := r.after(time.Millisecond); got["2"] != "1234" {
			t.Errorf("got %v", got)
		}
	})
}

func TestLateDeliveryIsATrouble(t *testing.T) {
	inBubble(t, func(o *Options) { o.Backlog = 50_000 }, func(r *rig) {
		r.stop() // no message fails
		want := func(condition string) {
			if got := r.hooks.Troubles(true); len(got) != 1 || !strings.Contains(got[0].Condition, condition) || r.hooks.Troubles(false) != nil {
				t.Errorf("got %v, want %s", got, condition)
			}
		}
		r.call("x")
		r.after(maxDelay + time.Second)
		r.call("y")
		want("5 minutes late")
		for i := range 420 {
			r.call(fmt.Sprint(i), make([]byte, 16_000)...)
		}
		want("dropped events")
	})
}

func TestSingleDNsAreHeld(t *testing.T) {
	var held []string
	o := Options{DNs: []string{"1001", "2000-2999", "70*", "front-desk"}}
	err := o.Hold(func(_, _, dn string) (func(), bool) { held = append(held, dn); return nil, true })
	if got := strings.Join(held, " "); err != nil || got != "1001 front-desk" {
		t.Errorf("held %s: %v", got, err)
	}
}

func TestOverflowIsReported(t *testing.T) {
	inBubble(t, func(o *Options) { o.Backlog = 50_000 }, func(r *rig) {
		r.stop()
		for i := range 420 { // large events reach the limit in bytes soon
			r.call(fmt.Sprint(i), make([]byte, 16_000)...)
		}
		r.lead()
		if got := r.after(time.Second); got["reset"] != "overflow" || got["1"] != "" || got["420"] != "1234" {
			t.Errorf("reset %q, first call %q, last call %q", got["reset"], got["1"], got["420"])
		}
	})
}

func TestRejectedEventDoesNotHoldUpAReset(t *testing.T) {
	inBubble(t, func(o *Options) { o.Backlog = 50_000 }, func(r *rig) {
		r.fail(http.StatusServiceUnavailable, "")
		for i := range fsm.MaxPending / 4 {
			r.call(fmt.Sprint("old", i))
		}
		r.after(time.Second)
		for i := range 420 {
			r.call(fmt.Sprint(i), make([]byte, 16_000)...)
		}
		r.fail(http.StatusBadRequest, `"id":"1",`)
		if got := r.after(time.Hour); got["reset"] != "overflow" || got["1"] != "" {
			t.Errorf("reset %q, rejected call %q", got["reset"], got["1"])
		}
	})
}

// The receiver replaces its state at the reset, and would never learn the end of a call that followed it.
func TestOverflowFollowsOlderEvents(t *testing.T) {
	inBubble(t, func(o *Options) { o.Backlog = 50_000 }, func(r *rig) {
		r.fail(http.StatusServiceUnavailable, "")
		for i := range fsm.MaxPending / 4 { // four events each fill the window
			r.call(fmt.Sprint("old", i))
		}
		r.after(time.Second)
		for i := range 420 {
			r.call(fmt.Sprint(i), make([]byte, 16_000)...)
		}
		r.fail(0, "")
		r.after(time.Hour)
		reset := slices.IndexFunc(r.bodies, func(body string) bool { return strings.Contains(body, appevent.ReasonOverflow) })
		if reset < 0 || slices.ContainsFunc(r.bodies[reset+1:], func(body string) bool { return len(body) < 16_000 }) {
			t.Errorf("the reset is message %d, and must follow all %d old ones", reset, fsm.MaxPending)
		}
	})
}

func TestZammadGetsItsEventsDespiteADuplicate(t *testing.T) {
	inBubble(t, func(o *Options) { o.Format, o.SecretFile = zammad, "" }, func(r *rig) {
		r.call("x")
		r.after(time.Second)
		const call = `"callId":"1@c","from":"5550100","to":"1001","direction":"in"`
		want := `{"event":"newCall",` + call + "}\n" +
			`{"event":"answer",` + call + `,"user":"1001","answeringNumber":"1001"}` + "\n" +
			`{"event":"hangup",` + call + `,"user":"1001","answeringNumber":"1001","cause":"normalClearing"}`
		if got := strings.Join(r.bodies, "\n"); got != want {
			t.Errorf("got\n%s", got)
		}
		r.fail(http.StatusInternalServerError, `"newCall","callId":"2@`)
		r.call("y")
		r.after(time.Hour)
		if len(r.bodies) != 3 {
			t.Errorf("an event was skipped although Zammad may be down: %q", r.bodies)
		}
		r.call("z")
		if r.after(time.Hour); len(r.bodies) != 6 {
			t.Errorf("an event was skipped although Zammad may have been up only briefly: %q", r.bodies)
		}
		r.call("last")
		r.after(rejectedPause)
		if last := r.bodies[len(r.bodies)-1]; len(r.bodies) != 11 || !strings.Contains(last, `"hangup","callId":"2@`) {
			t.Errorf("got %q", r.bodies)
		}
	})
}

func TestInvalidSettingsNeverShowTheURL(t *testing.T) {
	for want, o := range map[string]Options{
		"url must be":            {URL: "ftp://host/SECRET"},
		"secret_file is missing": {URL: "https://host/SECRET"},
		"unknown event":          {URL: "https://host/SECRET", SecretFile: "f", Events: []string{"call.hangup"}},
	} {
		if _, err := o.Check(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
