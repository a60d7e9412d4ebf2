package asterisk

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// shop is an Asterisk on which 1001 holds 5550100, 1003 calls 1002, and a caller waits in queue 7001.
type shop struct {
	*host
	*tenant
	contexts  map[string]string // by endpoint
	dialplan  string            // the value of DIALPLAN_EXISTS
	dialledIn string            // the context of the last action that has one
}

func inShop(t *testing.T, phoneContexts bool, test func(s *shop)) {
	inShopWith(t, phoneContexts, func(*driver.Link) {}, test)
}

func inShopWith(t *testing.T, phoneContexts bool, change func(*driver.Link), test func(s *shop)) {
	events, _, n := recorded(t, "snapshots")
	synctest.Test(t, func(t *testing.T) {
		s := &shop{host: newHost(t), contexts: map[string]string{"1001": "inside", "1002": "abroad", "trunk": "carrier"}, dialplan: "1"}
		s.respond = s.response
		l := s.link("pbx", "secret")
		l.State, l.RequestTimeout = newCentre().notebook, time.Second
		l.Options = []*fsmpb.Option{{Name: "ami_phone_contexts", Value: fmt.Sprint(phoneContexts)}}
		change(l)
		s.tenant = s.open(l)
		s.play(events[:n]...)
		test(s)
	})
}

func (s *shop) response(m *ami.Message) string {
	s.dialledIn = cmp.Or(m.Get("Context"), s.dialledIn)
	function, arguments, _ := strings.Cut(m.Get("Variable"), "(")
	values := map[string]string{
		"PJSIP_ENDPOINT": s.contexts[strings.TrimSuffix(arguments, ",context)")], "DIALPLAN_EXISTS": s.dialplan, "CHANNEL": "T", "CALLERID": "allowed",
	}
	return "Redirect: x\r\nDeviceStateList: x\r\nQueueStatus: x\r\nPlayDTMF: x\r\nValue: " + values[function]
}

// dial returns the context in which a request dials, or its refusal.
func (s *shop) dial(service fsmpb.Service, device, to string) (result string) {
	calls := map[string]string{"1001": "1797494364.83", "5550100": "1797494364.83", "1002": "1797494366.85", "7001": "1797494366.87"}
	order := &driver.Request{Params: &fsmpb.Request{Service: service, Device: device, Destination: to}, First: &fsmpb.SwitchConn{Call: calls[device], Device: device}}
	s.conn.Execute(1, func() (*driver.Request, error) { return order, nil }, func(error) {})
	synctest.Wait()
	for _, f := range s.facts {
		result += f.GetOutcome().GetValue()
	}
	return result + s.dialledIn
}

func TestRequestDialsInItsPhonesContext(t *testing.T) {
	for _, x := range []struct {
		service      fsmpb.Service
		device, want string
	}{
		{fsmpb.Service_MAKE_CALL, "1001", "inside"},
		{fsmpb.Service_MAKE_CALL, "1003", "invalidCallingDeviceID"},
		{fsmpb.Service_MAKE_CALL, "trunk", "from-internal"},
		{fsmpb.Service_SINGLE_STEP_TRANSFER, "1001", "inside"},
		{fsmpb.Service_SINGLE_STEP_TRANSFER, "5550100", "from-internal"},
		{fsmpb.Service_DEFLECT_CALL, "1002", "abroad"},
		{fsmpb.Service_DEFLECT_CALL, "7001", "from-internal"},
	} {
		for isOn, want := range map[bool]string{true: x.want, false: "from-internal"} {
			inShop(t, isOn, func(s *shop) {
				if got := s.dial(x.service, x.device, "1004"); got != want {
					t.Errorf("%s of %s with phone_contexts = %v: %q, want %q", x.service, x.device, isOn, got, want)
				}
			})
		}
	}
}

func TestTransferWithoutFuncDialplanReachesOnlyDNs(t *testing.T) {
	for to, want := range map[string]string{"1004": "inside", "95550100": "invalidDestination"} {
		inShop(t, true, func(s *shop) {
			s.locked(func() { s.dialplan = "" })
			if got := s.dial(fsmpb.Service_SINGLE_STEP_TRANSFER, "1001", to); got != want {
				t.Errorf("to %s: %q, want %q", to, got, want)
			}
		})
	}
}
