package cstaserver

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
)

// setupRig is a client of a relayed switch whose requests the test answers.
type setupRig struct {
	*testing.T
	cl *cluster
	c  *client
}

func withSetups(t *testing.T, options []*fsmpb.Option, test func(setupRig)) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		settings := append(options, &fsmpb.Option{Name: "relay", Value: "true"})
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: testSwitch, Settings: settings}}}})
		test(setupRig{t, cl, start(t, cl, Options{}).client(4)})
	})
}

func vendors(name, content string) string {
	return fmt.Sprintf("<%s xmlns=%q>%s</%[1]s>", name, relay.SessionNamespace, content)
}

func (r setupRig) verbatim(xml string) *fsmpb.Verbatim {
	m, err := new(relay.Cutter).Cut([]byte(xml), relay.CutSecrets)
	if err != nil {
		r.Fatal(err)
	}
	return &fsmpb.Verbatim{Text: m.Text}
}

// respond gives each waiting request a positive response with a content, and returns their names.
func (r setupRig) respond(content string) (names []string) {
	synctest.Wait()
	for _, i := range slices.Collect(r.cl.View().Intents()) {
		name := i.Request.Relay.Name
		response := vendors(strings.TrimSuffix(name, "Request")+"Response", content)
		r.cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: i.Id, Result: fsmpb.OutcomeResult_DONE}}, Verbatim: r.verbatim(response)})
		names = append(names, name)
	}
	return names
}

// ask sends a request, which succeeds.
func (r setupRig) ask(request, response string) {
	r.Helper()
	r.c.raw(frameOf("0001", request))
	r.respond(response)
	r.c.nextWith("Response")
}

func (r setupRig) register(device string) {
	r.Helper()
	r.ask(vendors("RegisterTerminalRequest", "<device>"+device+"</device>"), "<code>1</code>")
}

func (r setupRig) newLink() {
	r.cl.Claim()
	r.cl.Ready()
}

func (r setupRig) wantRepeated(want ...string) {
	r.Helper()
	r.newLink()
	if got := r.respond("<code>1</code>"); !slices.Equal(got, want) {
		r.Errorf("repeated %v, want %v", got, want)
	}
	r.c.send("0009", "<RequestSystemStatus/>")
	r.c.nextWith("<RequestSystemStatusResponse") // and no response to a repetition
}

func TestSetupsAreRepeatedOnEachLink(t *testing.T) {
	const characteristics, terminal = "SetSessionCharacteristics", "RegisterTerminalRequest"
	withSetups(t, nil, func(r setupRig) {
		r.ask(vendors(characteristics, "<eventFilterMode>None</eventFilterMode>"), "")
		r.ask(vendors(characteristics, "<eventFilterMode>DesktopCallControl</eventFilterMode>"), "")
		r.register("1000")
		r.register("1001:CM1::0")
		r.register("1001:cm1::0")
		r.ask(vendors(terminal, "<device>1002</device>"), "<code>63773</code>")
		r.ask(r.c.full("<Escape><privateData><string>00</string></privateData></Escape>"), "")
		r.wantRepeated(characteristics, terminal, terminal)
		unregister := vendors("UnregisterTerminalRequest", "<device>1001:CM1::0</device>")
		r.c.raw(frameOf("0001", unregister))
		r.cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "generic"})
		r.c.nextWith("CSTAErrorCode")
		r.wantRepeated(characteristics, terminal, terminal)
		r.ask(unregister, "")
		r.wantRepeated(characteristics, terminal)
	})
}

func TestSetupsAreRepeatedInWindows(t *testing.T) {
	withSetups(t, nil, func(r setupRig) {
		for i := range repeatWindow + 3 {
			r.register(fmt.Sprint(2000 + i))
		}
		r.newLink()
		if first, rest := len(r.respond("")), len(r.respond("")); first != repeatWindow || rest != 3 {
			r.Errorf("%d and then %d requests, want %d and 3", first, rest, repeatWindow)
		}
	})
}

func TestTerminalThatTheSwitchUnregistersIsNotRepeated(t *testing.T) {
	withSetups(t, nil, func(r setupRig) {
		r.cl.Watch("1000")
		r.c.monitor("0002", "1000")
		r.register("1000")
		r.cl.Fact(&fsmpb.Fact{
			Body:     &fsmpb.Fact_Other{Other: &fsmpb.OtherEvent{Via: "1000", Name: "TerminalUnregisteredEvent"}},
			Verbatim: r.verbatim(vendors("TerminalUnregisteredEvent", "<monitorCrossRefID>5</monitorCrossRefID>")),
		})
		r.c.nextWith("<TerminalUnregisteredEvent")
		r.wantRepeated()
	})
}

func TestClientIsToldOfASetupThatHasEnded(t *testing.T) {
	t.Run("a repetition fails", func(t *testing.T) {
		withSetups(t, nil, func(r setupRig) {
			r.register("1000")
			r.newLink()
			r.respond("<code>63773</code>")
			r.c.closed()
		})
	})
	t.Run("an Escape", func(t *testing.T) {
		withSetups(t, []*fsmpb.Option{{Name: "session_escapes", Value: "true"}}, func(r setupRig) {
			r.wantRepeated()
			r.ask(r.c.full("<Escape><privateData><string>00</string></privateData></Escape>"), "")
			r.newLink()
			r.c.closed()
			if again := r.respond(""); again != nil {
				r.Errorf("repeated %v", again)
			}
		})
	})
	t.Run("a registration", func(t *testing.T) {
		withSetups(t, nil, func(r setupRig) {
			for _, id := range []string{"7", "8"} {
				r.ask(r.c.full("<EscapeRegister/>"), "<escapeRegisterID>"+id+"</escapeRegisterID>")
			}
			r.ask(r.c.full("<EscapeRegisterCancel><escapeRegisterID>7</escapeRegisterID></EscapeRegisterCancel>"), "")
			r.newLink()
			r.c.nextWith("<escapeRegisterID>8</escapeRegisterID></EscapeRegisterAbort>")
			r.wantRepeated()
		})
	})
}
