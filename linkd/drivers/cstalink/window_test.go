package cstalink

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

const tooMany = `<CSTAErrorCode NS><subscribedResourceAvailability>outstandingReqLimitExceeded</subscribedResourceAvailability></CSTAErrorCode>`

func (f *fake) acceptMonitor(invoke string) {
	f.say(invoke, `<MonitorStartResponse NS><monitorCrossRefID>`+invoke+`</monitorCrossRefID></MonitorStartResponse>`)
}

func TestOwnRequestsAreRepeatedWithinTheSwitchsLimit(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		var ids []string
		for _, device := range []string{"1000", "1001", "1002"} {
			c.StartMonitor(device, func(bool) {})
			id, _ := f.read()
			ids = append(ids, id)
		}
		f.say(ids[1], tooMany)
		f.say(ids[2], tooMany)
		for i := range ids {
			if i > 0 {
				ids[i], _ = f.read()
			}
			f.quiet(900 * time.Millisecond)
			f.acceptMonitor(ids[i])
		}
		want(t, slices.Sorted(slices.Values(s.told())), `monitor:{device:"1000" up:true}`, `monitor:{device:"1001" up:true}`, `monitor:{device:"1002" up:true}`)
		if advice := c.Capabilities().Advice(); len(advice) != 1 || advice[0].Remedy != "set max_outstanding = 1" {
			t.Errorf("advice %v", advice)
		}
	})
}

func TestLimitOfOtherAssociationsIsRetriedAfterAPause(t *testing.T) {
	linked(t, func(o *Options) { o.Keepalive = 0 }, func(f *fake, c *Conn, s *sink) {
		c.StartMonitor("1000", func(bool) {})
		for range 1 + limitRetries {
			id, _ := f.read()
			f.say(id, tooMany)
			f.quiet(limitPause / 4)
		}
		want(t, s.told(), `monitor:{device:"1000" category:"subscribedResourceAvailability" value:"outstandingReqLimitExceeded"}`)
	})
}

func TestClientsRequestIsNeverRepeated(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		order := &driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"}}
		c.Execute(7, func() (*driver.Request, error) { return order, nil }, func(error) {})
		id, _ := f.read()
		f.say(id, tooMany)
		f.quiet(2 * time.Second)
		if told := s.told(); len(told) != 1 || !strings.Contains(told[0], "outstandingReqLimitExceeded") {
			t.Errorf("facts %v, want the refusal", told)
		}
	})
}

func TestProbeWaitsOnlyAMomentForAPlace(t *testing.T) {
	linked(t, func(o *Options) { o.MaxOutstanding = 1 }, func(f *fake, c *Conn, _ *sink) {
		c.StartMonitor("1000", func(bool) {})
		f.read()
		began := time.Now()
		c.RequestStatus(nil)
		if _, body := f.read(); !strings.Contains(body, "RequestSystemStatus") || time.Since(began) != probeWait {
			t.Errorf("%s after %v", body, time.Since(began))
		}
	})
}

func TestSnapshotsWidenTheWindowAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := window{configured: 8, size: 8}
		w.enter()
		second := &request{class: driver.PrioritySnapshot, ahead: 1}
		w.slowDown(second)
		w.accepted(second)
		if w.hold(driver.PrioritySnapshot) <= 0 {
			t.Error("a snapshot exceeds the limit just after a refusal")
		}
		time.Sleep(retestAfter)
		if w.hold(driver.PrioritySnapshot) > 0 || w.hold(driver.PriorityClient) <= 0 {
			t.Error("only a snapshot may test the limit")
		}
		w.accepted(second)
		if w.hold(driver.PriorityClient) > 0 {
			t.Error("a client's request waits although the switch takes two")
		}
	})
}
