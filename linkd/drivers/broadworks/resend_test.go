package broadworks

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/transport/xsi"
)

// actionRig is a rig whose device 1 has an active call, and whose XSP refuses some actions.
type actionRig struct {
	*rig

	mu sync.Mutex
	// refusals has the statuses of each action's next responses. Each has a Retry-After of 1 s.
	refusals map[string][]int
	// done lists the actions that were carried out.
	done []string
	// expired is the error of every order, or nil.
	expired error
}

func withActions(t *testing.T, refusals map[string][]int, test func(*actionRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &actionRig{refusals: refusals}
		r.rig = newDialingRig(t, func(context.Context, string) (net.Conn, error) {
			near, far := net.Pipe()
			go r.serve(far)
			return near, nil
		})
		r.c.link.conn.Start()
		r.watchIdle("1")
		r.say("1", told(xsi.CallAnswered, call("a", "x", xsi.Terminator, xsi.CallActive, "+555")))
		test(r)
	})
}

func (r *actionRig) serve(c net.Conn) {
	defer c.Close()
	for in := bufio.NewReader(c); ; {
		q, err := http.ReadRequest(in)
		if err != nil {
			return
		}
		_, _ = io.Copy(io.Discard, q.Body)
		status := r.respond(path.Base(q.URL.Path) + q.URL.Query().Get("playdtmf"))
		fmt.Fprintf(c, "HTTP/1.1 %d -\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n", status)
	}
}

func (r *actionRig) respond(action string) (status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if next := r.refusals[action]; len(next) > 0 {
		r.refusals[action] = next[1:]
		return next[0]
	}
	r.done = append(r.done, action)
	return http.StatusOK
}

// execute begins a request about the active call, and returns once that is done or waits.
func (r *actionRig) execute(service fsmpb.Service, digits string) <-chan error {
	result, deadline := make(chan error, 1), time.Now().Add(10*time.Second)
	r.c.Execute(1, func() (*driver.Request, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		return &driver.Request{
			Params: &fsmpb.Request{Service: service, Destination: "2"}, Deadline: deadline,
			First: &fsmpb.SwitchConn{Call: "x", Device: "1"}, Secret: secret.Secret{Digits: []byte(digits)},
		}, r.expired
	}, func(err error) { result <- err })
	synctest.Wait()
	return result
}

func (r *actionRig) wantDone(want string) {
	r.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.want(strings.Join(r.done, " "), want)
}

func TestHalfDoneRequestIsUndoneAndCountsAsWritten(t *testing.T) {
	expire := func(r *actionRig) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.expired = driver.ErrHalted
	}
	for name, c := range map[string]struct {
		refusals  map[string][]int
		interrupt func(*actionRig)
	}{
		"the link ends":           {map[string][]int{"new": {429}}, func(r *actionRig) { r.c.End(driver.ErrSilent) }},
		"the request expires":     {map[string][]int{"new": {429}}, expire},
		"the undo is refused too": {map[string][]int{"new": {429}, "Talk": {429}}, expire},
	} {
		t.Run(name, func(t *testing.T) {
			withActions(t, c.refusals, func(r *actionRig) {
				result := r.execute(fsmpb.Service_CONSULTATION_CALL, "")
				c.interrupt(r)
				if err := <-result; !errors.Is(err, driver.ErrTimeout) {
					r.Errorf("the result is %v, want ErrTimeout", err)
				}
				r.wantDone("Hold Talk")
			})
		})
	}
}

func TestRejectedStepKeepsItsErrorOnlyIfTheRestIsUndone(t *testing.T) {

	withActions(t, map[string][]int{"new": {403}}, func(r *actionRig) {
		if err := <-r.execute(fsmpb.Service_CONSULTATION_CALL, ""); err != nil {
			r.Errorf("the result is %v, want an outcome", err)
		}
		r.wantDone("Hold Talk")
	})
	withActions(t, map[string][]int{"new": {403}, "Talk": {403}}, func(r *actionRig) {
		if err := <-r.execute(fsmpb.Service_CONSULTATION_CALL, ""); !errors.Is(err, driver.ErrTimeout) {
			r.Errorf("with the call on hold, the result is %v, want ErrTimeout", err)
		}
	})
}

func TestResendsKeepTheOrderOfADevicesRequests(t *testing.T) {
	withActions(t, map[string][]int{"TransmitDTMF1": {429, 429}}, func(r *actionRig) {
		var results []<-chan error
		for _, digit := range "12345" {
			results = append(results, r.execute(fsmpb.Service_GENERATE_DIGITS, string(digit)))
			time.Sleep(250 * time.Millisecond) // the last one comes as the first back-off ends
		}
		for _, result := range results {
			<-result
		}
		r.wantDone("TransmitDTMF1 TransmitDTMF2 TransmitDTMF3 TransmitDTMF4 TransmitDTMF5")
	})
}
