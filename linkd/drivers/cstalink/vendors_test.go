package cstalink

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// relayed sends a request of session 1 as the client wrote it, and returns the frame.
func relayed(f *fake, c *Conn, xml string) (invoke, sent string) {
	f.t.Helper()
	m, err := new(relay.Cutter).Cut([]byte(xml), relay.KeepSecrets)
	if err != nil {
		f.t.Fatal(err)
	}
	c.Execute(1, func() (*driver.Request, error) {
		return &driver.Request{
			Params: &fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: &fsmpb.Relay{Name: m.Name, Edition: 4}},
			Secret: secret.Secret{Body: m.Text}, Requesters: []driver.Requester{{Intent: 1, Session: 1}},
		}, nil
	}, func(error) {})
	return f.read()
}

func TestVendorsNegativeResponse(t *testing.T) {
	for response, outcome := range map[string]string{
		`<CSTAException xmlns="urn:pbx"><message>no</message></CSTAException>`: `category:"operation" value:"generic"`,
		`<Sorry xmlns="urn:pbx"/>`: `category:"operation" value:"generic"`,
		`<CSTAException xmlns="urn:pbx"><CSTAErrorCode NS><operation>invalidCallID</operation></CSTAErrorCode></CSTAException>`: `category:"operation" value:"invalidCallID"`,
	} {
		linked(t, nil, func(f *fake, c *Conn, s *sink) {
			c.Execute(1, answerOrder("77"), func(error) {})
			id, _ := f.read()
			f.say(id, `<Escape NS><privateData><string>00</string></privateData></Escape>`) // the switch's own IDs collide
			want(t, s.told())
			f.say(id, response)
			time.Sleep(collisionWait + time.Millisecond)
			want(t, s.told(), `outcome:{intent:1 result:REFUSED `+outcome+`}`)
			f.quiet(time.Second)
		})
	}
}

func TestUnregisteredEscapeGetsNoResponse(t *testing.T) {
	for _, on := range []bool{false, true} {
		linked(t, func(o *Options) { o.Relay, o.Keepalive = laggingState{on}, 0 }, func(f *fake, _ *Conn, _ *sink) {
			f.say("0005", `<Escape NS><privateData><string>00</string></privateData></Escape>`)
			f.quiet(time.Minute)
		})
	}
}

func TestLinkRequestsSessionDeviceIDsItself(t *testing.T) {
	const ns = ` xmlns="http://www.avaya.com/csta"`
	linked(t, func(o *Options) { o.Relay, o.SessionDeviceIDs, o.SharedDeviceIDs = laggingState{true}, true, true }, func(f *fake, c *Conn, _ *sink) {
		c.StartMonitor("1000:CM1::0", func(bool) {})
		id := f.expect(`<GetThirdPartyDeviceId` + ns + `><switchName>CM1</switchName><extension>1000</extension></GetThirdPartyDeviceId>`)
		f.say(id, `<GetThirdPartyDeviceIdResponse`+ns+`/>`)
		if _, sent := f.read(); !strings.HasPrefix(sent, "<MonitorStart") {
			t.Errorf("after the lookup: %s", sent)
		}
		if _, sent := relayed(f, c, `<SetDisplay><device>1000:cm1::0</device></SetDisplay>`); !strings.HasPrefix(sent, "<SetDisplay") {
			t.Errorf("for a known ID: %s", sent)
		}
		const dial = `<MakeCall><callingDevice>1000:CM1::0</callingDevice><calledDirectoryNumber a="b">5551234:CM1:192.0.2.7:0</calledDirectoryNumber>` +
			`<extensions><privateData><private><x>7:CM1::0</x></private></privateData></extensions></MakeCall>`
		if _, sent := relayed(f, c, dial); !strings.HasPrefix(sent, "<MakeCall") {
			t.Errorf("for a destination: %s", sent)
		}
		id, sent := relayed(f, c, `<SetDisplay><device>1001:CM1:192.0.2.7:1</device></SetDisplay>`)
		if !strings.Contains(sent, "<switchIPInterface>192.0.2.7</switchIPInterface><extension>1001</extension><deviceInstance>1<") {
			t.Errorf("for a new ID: %s", sent)
		}
		f.say(id, `<GetDeviceIdResponse`+ns+`/>`)
		f.read()
		_, sent = relayed(f, c, `<GetDeviceId`+ns+`><extension>1002</extension><controllableByOtherSessions>false</controllableByOtherSessions></GetDeviceId>`)
		if !strings.HasSuffix(sent, "</extension><controllableByOtherSessions>true</controllableByOtherSessions></GetDeviceId>") {
			t.Errorf("the client's lookup: %s", sent)
		}
	})
}

func TestSessionDeviceIDsNeedTheirSetting(t *testing.T) {
	if newSessionDevices(&Settings{Association: "explicit"}) != nil {
		t.Error("an explicit association enables the lookups")
	}
}

func TestRequestDoesNotOvertakeAQueuedLookup(t *testing.T) {
	linked(t, func(o *Options) { o.Relay, o.SessionDeviceIDs, o.MaxOutstanding = laggingState{true}, true, 2 }, func(f *fake, c *Conn, _ *sink) {
		c.StartMonitor("1", func(bool) {}) // takes the only slot for monitors
		f.read()
		c.StartMonitor("1000:CM1::0", func(bool) {})
		synctest.Wait()
		if _, sent := relayed(f, c, `<SetDisplay><device>1000:CM1::0</device></SetDisplay>`); !strings.HasPrefix(sent, "<GetThirdPartyDeviceId") {
			t.Errorf("first message: %s", sent)
		}
	})
}

func TestLateVendorsResponseDoesNotBecomeARequest(t *testing.T) {
	linked(t, func(o *Options) { o.Relay = laggingState{true} }, func(f *fake, c *Conn, s *sink) {
		for _, delay := range []time.Duration{c.o.RequestTimeout + time.Second, 0} {
			id, _ := relayed(f, c, `<Foo xmlns="urn:pbx"/>`)
			time.Sleep(delay)
			f.say(id, `<FooResult xmlns="urn:pbx"/>`)
			if got := s.told(); len(got) != 1 || !strings.HasPrefix(got[0], "outcome:{intent:1 result:DONE") {
				t.Errorf("after %v: %q", delay, got)
			}
		}
	})
}

func TestCollidingVendorsRequestDoesNotFailAStandardOne(t *testing.T) {
	for _, relays := range []bool{false, true} {
		linked(t, func(o *Options) { o.Relay = laggingState{relays} }, func(f *fake, c *Conn, s *sink) {
			c.Execute(1, answerOrder("77"), func(error) {})
			id, _ := f.read()
			f.say(id, `<KeepAlive xmlns="urn:pbx"/>`)
			time.Sleep(time.Second)
			f.say(id, `<AnswerCallResponse NS/>`)
			got := s.told()
			if len(got) == 0 || got[0] != "outcome:{intent:1 result:DONE}" || strings.Contains(got[len(got)-1], "KeepAlive") != relays {
				t.Errorf("relay %t: %q", relays, got)
			}
			if to, sent := f.read(); to != id || !strings.Contains(sent, "serviceNotSupported") {
				t.Errorf("relay %t: the switch received %s %s", relays, to, sent)
			}
		})
	}
}

func TestInvertedFilterRequestsVoiceEvents(t *testing.T) {
	change := func(o *Options) {
		o.Relay, o.MonitorPrivate = laggingState{true}, `<AvayaEvents><invertFilter>true</invertFilter></AvayaEvents>`
	}
	linked(t, change, func(f *fake, c *Conn, _ *sink) {
		c.StartMonitor("1000", func(bool) {})
		if _, sent := f.read(); !strings.Contains(sent, "</maintenance><voice><play>true</play><record>true</record><stop>true</stop>") {
			t.Error(sent)
		}
	})
}
