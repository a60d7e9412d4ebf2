package cstalink

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// notebook is a state that has only notes and one session.
type notebook struct {
	driver.EmptyState
	notes      map[string]string
	attachment uint64
	replaced   bool // another link is active
}

func newNotebook() *notebook { return &notebook{notes: make(map[string]string), attachment: 1} }

func (n *notebook) Epoch() (uint64, bool)           { return 1, n.replaced }
func (n *notebook) StoredValues() map[string]string { return n.notes }
func (n *notebook) Attachment(uint64) uint64        { return n.attachment }

// transmit runs a test on a new association that has a transmission with a cross reference.
func (n *notebook) transmit(t *testing.T, ref string, test func(*fake, *Conn, *sink)) {
	linked(t, func(o *Options) { o.Relay, o.State = laggingState{true}, n }, func(f *fake, c *Conn, s *sink) {
		id, _ := relayed(f, c, `<StartCDRTransmission><transferMode>transferAtEndOfCall</transferMode></StartCDRTransmission>`)
		f.say(id, `<StartCDRTransmissionResponse NS><cdrCrossRefID>`+ref+`</cdrCrossRefID></StartCDRTransmissionResponse>`)
		test(f, c, s)
	})
}

// commit stores the notes of all facts so far, and counts their reports.
func (n *notebook) commit(s *sink) (reports int) {
	synctest.Wait()
	for _, fact := range s.facts {
		for _, note := range fact.Notes {
			n.notes[note.Key] = string(note.Value)
		}
		if fact.GetFromSwitch() != nil {
			reports++
		}
	}
	return reports
}

func (f *fake) report(ref, record string) {
	f.say("0009", `<CDRReport NS><cdrCrossRefID>`+ref+`</cdrCrossRefID><cdrInfo>`+record+`</cdrInfo></CDRReport>`)
}

func TestResentCallRecordIsDeliveredOnlyIfTheClientLacksIt(t *testing.T) {
	for name, test := range map[string]struct {
		response   string
		attachment uint64
		delivered  bool
	}{
		"same connection":           {"", 1, false},
		"reconnected":               {"", 2, true},
		"acknowledged, reconnected": {"CDRReportResponse", 2, false},
		"rejected":                  {"CSTAErrorCode", 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			state := newNotebook()
			state.transmit(t, "1", func(f *fake, c *Conn, s *sink) {
				f.report("1", "first")
				if synctest.Wait(); test.response != "" {
					c.Execute(2, func() (*driver.Request, error) {
						return &driver.Request{
							Params: &fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: &fsmpb.Relay{Name: test.response, Epoch: 1, Invoke: 9}},
							Secret: secret.Secret{Body: []byte("<" + test.response + "/>")}, Requesters: []driver.Requester{{Intent: 2, Session: 1}},
						}, nil
					}, func(error) {})
					f.read()
				}
				if got := state.commit(s); got != 1 {
					t.Errorf("%d reports on the first association", got)
				}
			})
			state.attachment = test.attachment
			state.transmit(t, "2", func(f *fake, _ *Conn, s *sink) {
				f.report("2", "first")
				want := 2
				if !test.delivered {
					want = 1
					if id, sent := f.read(); id != "0009" || !strings.HasPrefix(sent, "<CDRReportResponse") {
						t.Errorf("the link sent %s %s", id, sent)
					}
				}
				f.report("2", "second")
				if got := state.commit(s); got != want {
					t.Errorf("%d reports on the second association, want %d", got, want)
				}
			})
		})
	}
}

func TestCallRecordResentAfterItsTimeOutIsNotDeliveredAgain(t *testing.T) {
	state := newNotebook()
	state.transmit(t, "1", func(f *fake, _ *Conn, s *sink) {
		for _, response := range []string{"<CSTAErrorCode", "<CDRReportResponse"} {
			f.report("1", "first")
			if _, sent := f.read(); !strings.HasPrefix(sent, response) {
				t.Errorf("the link sent %s, want %s", sent, response)
			}
		}
		if got := state.commit(s); got != 1 {
			t.Errorf("%d reports", got)
		}
	})
}

func TestReplacedLinkStopsItsTransmission(t *testing.T) {
	state := newNotebook()
	state.transmit(t, "1", func(f *fake, c *Conn, s *sink) {
		c.WithEventLock(func() { state.replaced = true })
		f.report("1", "first")
		_, first := f.read()
		_, second := f.read()
		if sent := first + second; !strings.Contains(sent, "<cdrCrossRefID>1</cdrCrossRefID></StopCDRTransmission>") || state.commit(s) != 0 {
			t.Errorf("the link sent %s", sent)
		}
	})
}
