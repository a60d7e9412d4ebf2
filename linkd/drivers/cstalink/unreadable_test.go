package cstalink

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

func TestUnreadableEventIsAGapOfItsDevice(t *testing.T) {
	const prefixed = `<c:HeldEvent xmlns:c="urn:c"><c:monitorCrossRefID>5</c:monitorCrossRefID><c:cause>`
	deep := strings.Repeat("<a>", 40) + strings.Repeat("</a>", 40)
	for name, x := range map[string]struct{ event, device string }{
		"bare ampersand": {strings.Replace(dndEvent, ">true<", ">AT&T<", 1), "1000"},
		"deep nesting":   {strings.Replace(dndEvent, ">true<", ">"+deep+"<", 1), "1000"},
		"prefixes":       {prefixed, "1000"},
		"no monitor":     {"<HeldEvent><monitor", ""},
		"no XML":         {"hello", ""},
		"document type":  {`<!DOCTYPE x [<!ENTITY a "a">]><x/>`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			bad := 0
			linked(t, func(o *Options) { o.BadFrame = func(string) { bad++ } }, func(f *fake, c *Conn, s *sink) {
				watch(f, c, s, "1000", "5")
				watch(f, c, s, "1001", "6")
				f.event(x.event)
				want(t, s.told(), text(driver.ResyncFact(x.device, unreadableEvent)))
				f.event(dndEvent)
				if got := s.told(); len(got) != 1 || !strings.HasPrefix(got[0], "feature:") || bad != 1 {
					t.Errorf("the next event gives %q, and %d messages were counted as bad", got, bad)
				}
			})
		})
	}
}

func TestEventWithALongFieldIsDelivered(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "1000", "5")
		f.event(`<PrivateEvent NS><monitorCrossRefID>5</monitorCrossRefID><extensions><privateData><string>` +
			strings.Repeat("ab", 16000) + `</string></privateData></extensions></PrivateEvent>`)
		synctest.Wait()
		if len(s.facts) != 1 || len(s.facts[0].GetPrivate().GetPrivate()) < 16000 {
			t.Errorf("%d facts, and the link has the error %v", len(s.facts), c.Err())
		}
	})
}

func TestUnreadableResponseFailsOnlyItsRequest(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		var result error
		order := &driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1000"}}
		c.Execute(1, func() (*driver.Request, error) { return order, nil }, func(err error) { result = err })
		invoke, _ := f.read()
		f.say(invoke, `<SetDoNotDisturbResponse NS><a></b></SetDoNotDisturbResponse>`)
		want(t, s.told())
		if !errors.Is(result, driver.ErrTimeout) || c.Err() != nil {
			t.Errorf("the request has ended with %v, and the link with %v", result, c.Err())
		}
	})
}

func TestUnreadableRequestIsRejected(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, s *sink) {
		f.say("0003", `<RouteRequest NS><a></b></RouteRequest>`)
		f.expect(`<CSTAErrorCode NS><operation>invalidParameterValue</operation></CSTAErrorCode>`)
		f.quiet(time.Second)
		want(t, s.told())
	})
}

func TestUnreadableMonitorStopEndsTheLink(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, _ *sink) {
		f.say("0003", `<MonitorStop NS><a></b></MonitorStop>`)
		synctest.Wait()
		if c.Err() == nil {
			t.Error("the link goes on, although one of its monitors may have ended")
		}
	})
}

func TestUnreadableSegmentFailsTheSnapshot(t *testing.T) {
	for _, segment := range []string{`<SnapshotDeviceData NS><a></b></SnapshotDeviceData>`, "hello"} {
		linked(t, nil, func(f *fake, c *Conn, s *sink) {
			done := make(chan bool, 1)
			c.Snapshot("1000", driver.SnapshotOptions{}, func(ok bool) { done <- ok })
			f.say(f.expect(askDevice), `<SnapshotDeviceResponse NS><crossRefIDorSnapshotData><serviceCrossRefID>s1</serviceCrossRefID></crossRefIDorSnapshotData></SnapshotDeviceResponse>`)
			f.event(segment)
			f.event(`<SnapshotDeviceData NS><serviceCrossRefID>s1</serviceCrossRefID><lastSegment>true</lastSegment></SnapshotDeviceData>`)
			if ok, facts := <-done, strings.Join(s.told(), " "); ok || strings.Contains(facts, "device_snapshot") || c.Err() != nil {
				t.Errorf("after %s: complete %t, facts %s, link error %v", segment, ok, facts, c.Err())
			}
		})
	}
}

func TestUnreadableRoutingMessageIsAGap(t *testing.T) {
	for _, name := range []string{"RouteEnd", "RouteUsed", "ReRoute"} {
		for _, invoke := range []string{"0003", "9999"} {
			linked(t, nil, func(f *fake, _ *Conn, s *sink) {
				f.say(invoke, "<"+name+" NS><a></b></"+name+">")
				want(t, s.told(), text(driver.ResyncFact("", unreadableEvent)))
			})
		}
	}
}

func TestUnreadableMonitorStartResponseLeaksNoMonitor(t *testing.T) {
	const ref = "<monitorCrossRefID>5</monitorCrossRefID>"
	for _, x := range []struct {
		response string
		up, ends bool
	}{
		{response: "<MonitorStartResponse NS>" + ref + "<a></b></MonitorStartResponse>", up: true},
		{response: "<MonitorStartResponse NS><a></b>" + ref + "</MonitorStartResponse>", ends: true},
		{response: "hello", ends: true},
		{response: "<CSTAErrorCode NS><a></b></CSTAErrorCode>"},
	} {
		linked(t, nil, func(f *fake, c *Conn, _ *sink) {
			c.StartMonitor("1000", func(bool) {})
			invoke, _ := f.read()
			f.say(invoke, x.response)
			synctest.Wait()
			if id, _ := c.monitors.ID("1000"); (id == "5") != x.up || (c.Err() != nil) != x.ends {
				t.Errorf("after %s, the monitor is %q and the link has the error %v", x.response, id, c.Err())
			}
		})
	}
}

func TestUnreadableRouteRegisterResponseEndsTheLink(t *testing.T) {
	linked(t, nil, func(f *fake, c *Conn, _ *sink) {
		c.RegisterRouter("6000", func(_, _ bool) {}, func() {})
		invoke, _ := f.read()
		f.say(invoke, `<RouteRegisterResponse NS><a></b></RouteRegisterResponse>`)
		synctest.Wait()
		if c.Err() == nil {
			t.Error("the link goes on with a registration that it cannot cancel")
		}
	})
}
