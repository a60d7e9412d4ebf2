package cstalink

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/relay"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/secret"
)

// relayed sends a request of session 1 as the client wrote it, and returns the frame.
func relayed(f *fake, c *Conn, xml string) (invoke, sent string) {
	f.t.Helper()
	m, err := new(relay.Cutter).Cut([]byte(xml), relay.KeepSecrets)
	if err != nil {
		f.t.Fatal(err)
	}
	c.Execute(1, func() (*driver.Order, error) {
		return &driver.Order{
			Request: &fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: &fsmpb.Relay{Name: m.Name, Edition: 4}},
			Secret:  secret.Secret{Body: m.Text}, Askers: []driver.Asker{{Intent: 1, Session: 1}},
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
	linked(t, func(o *Options) { o.Relay, o.SharedDeviceIDs = laggingState{true}, true }, func(f *fake, c *Conn, _ *sink) {
		c.InTurn(func() { c.sessionDevices = newSessionDevices(&Settings{Association: "explicit"}) })
		c.Watch("1000:CM1::0", func(bool) {})
		id := f.expect(`<GetThirdPartyDeviceId` + ns + `><switchName>CM1</switchName><extension>1000</extension></GetThirdPartyDeviceId>`)
		f.say(id, `<GetThirdPartyDeviceIdResponse`+ns+`/>`)
		if _, sent := f.read(); !strings.HasPrefix(sent, "<MonitorStart") {
			t.Errorf("after the lookup: %s", sent)
		}
		if _, sent := relayed(f, c, `<SetDisplay><device>1000:cm1::0</device></SetDisplay>`); !strings.HasPrefix(sent, "<SetDisplay") {
			t.Errorf("for a known ID: %s", sent)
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

// notebook is a state that has only notes.
type notebook struct {
	driver.State
	driver.Notebook
	notes map[string]string
}

func (notebook) Led() (uint64, bool)        { return 1, false }
func (notebook) KeepsNotes() bool           { return true }
func (n notebook) Notes() map[string]string { return n.notes }

func TestCallRecordOfAnEarlierAssociationIsNotDeliveredAgain(t *testing.T) {
	state := notebook{notes: make(map[string]string)}
	change := func(o *Options) { o.Relay, o.State = laggingState{true}, state }
	start := func(f *fake, c *Conn, ref string) {
		id, _ := relayed(f, c, `<StartCDRTransmission><transferMode>transferAtEndOfCall</transferMode></StartCDRTransmission>`)
		f.say(id, `<StartCDRTransmissionResponse NS><cdrCrossRefID>`+ref+`</cdrCrossRefID></StartCDRTransmissionResponse>`)
	}
	report := func(f *fake, ref, record string) {
		f.say("0009", `<CDRReport NS><cdrCrossRefID>`+ref+`</cdrCrossRefID><cdrInfo>`+record+`</cdrInfo></CDRReport>`)
	}
	commit := func(s *sink) (reports int) {
		synctest.Wait()
		for _, fact := range s.facts {
			for _, note := range fact.Notes {
				state.notes[note.Key] = string(note.Value)
			}
			if fact.GetFromSwitch() != nil {
				reports++
			}
		}
		return reports
	}
	linked(t, change, func(f *fake, c *Conn, s *sink) {
		start(f, c, "1")
		report(f, "1", "first")
		if got := commit(s); got != 1 {
			t.Errorf("%d reports on the first association", got)
		}
	})
	linked(t, change, func(f *fake, c *Conn, s *sink) {
		start(f, c, "2")
		report(f, "2", "first")
		if id, sent := f.read(); id != "0009" || !strings.HasPrefix(sent, "<CDRReportResponse") {
			t.Errorf("the link sent %s %s", id, sent)
		}
		report(f, "2", "second")
		if got := commit(s); got != 1 {
			t.Errorf("%d reports on the second association", got)
		}
	})
}
