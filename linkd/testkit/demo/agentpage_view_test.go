package demo

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/holdline/holdline/linkd/apps/agentpage"
)

// scriptedClient replaces client.mjs. talk reports a call with some further DNs, and dial a call of 1001 whose
// destination has failed. The digit 1 is rejected.
const scriptedClient = `
export class OutcomeUnknown extends Error {}
export class Client {
	connected = true;
	async send(method, path, body) {
		if (body.digits == "1") throw new Error("no link");
		window.lastBody = body;
	}
	events() {
		return new ReadableStream({start(stream) {
			window.talk = (id, calling, called, own, ...dns) => stream.enqueue({type: "call.changed", call: {
				id, calling, called, state: "connected", began: new Date().toISOString(),
				parties: [{device: "1001", dn: true, state: own}, ...dns.map(device => ({device, dn: true, state: "connected"}))],
			}});
			window.dial = (called, own, more) => stream.enqueue({type: own == "left" ? "call.ended" : "call.failed", call: {
				id: called, calling: "1001", called, state: own == "left" ? "ended" : "connecting", began: new Date().toISOString(),
				parties: [{device: "1001", dn: true, state: own}, {device: called, state: "failed"}], ...more,
			}});
		}});
	}
}`

// openScriptedDesk opens the agent's page of DN 1001 without a cluster, in a call from 1002.
func openScriptedDesk(t *testing.T) desk {
	mux := http.NewServeMux()
	mux.Handle(agentpage.Path, agentpage.Handler())
	mux.HandleFunc("/v1/client.mjs", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = io.WriteString(w, scriptedClient)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	d := desk{openBrowser(t)}
	d.open(server.URL + agentpage.Path + "#dn=1001&token=x")
	d.until("Boolean(window.talk)")
	d.eval(`talk("1", "1002", "1001", "connected", "1002")`)
	d.shows("calls", "Connected.*1002")
	return d
}

func TestPage_AgentDoesNotSeeAListener(t *testing.T) {
	d := openScriptedDesk(t)
	d.eval(`talk("1", "1002", "1001", "held", "1002", "1009")`)
	d.shows("calls", `On hold.*\n1002\s*$`)
	d.eval(`talk("2", "1001", "1003", "connected", "1003")`)
	d.press("Conference")
	d.eval(`talk("1", "1002", "1001", "connected", "1002", "1009", "1003"), talk("2", "1001", "1003", "left")`)
	d.shows("calls", `\n1002, 1003\s*$`)
	// The colleague leaves the conference, and returns as a listener.
	d.eval(`talk("1", "1002", "1001", "connected", "1002"), talk("1", "1002", "1001", "held", "1002", "1003")`)
	d.shows("calls", `On hold.*\n1002\s*$`)
}

func TestPage_FailedDigitStaysVisible(t *testing.T) {
	d := openScriptedDesk(t)
	d.press("1")
	d.shows("problem", "Sending digits failed: no link")
	d.press("2")
	d.until(`window.lastBody?.digits == "2"`)
	d.expect("!document.getElementById('problem').hidden")
}

func TestPage_BusyToneIsNoConversation(t *testing.T) {
	d := openScriptedDesk(t)
	d.eval(`talk("1", "1002", "1001", "left"), dial("5550100", "connected")`)
	d.shows("calls", "^Not reached.*5550100")
	d.expect("!" + buttonWith("Hold") + " && !" + buttonWith("1"))
	d.press("Hang up")
	d.eval(`dial("5550100", "left", {outcome: "failed"})`)
	d.shows("calls", "^$")
	d.expect("document.getElementById('problem').hidden")
}

// The switch accepts such a request, and its call can end before the agent has seen it.
func TestPage_CallThatReachesNobodyIsExplained(t *testing.T) {
	d := openScriptedDesk(t)
	d.eval(`dial("1003", "left", {outcome: "busy"})`)
	d.shows("problem", `^1003 is busy\.$`)
	d.eval(`dial("1004", "left", {outcome: "failed"})`)
	d.shows("problem", `^The call to 1004 has failed\.$`)
	d.eval(`dial("1005", "left", {outcome: "unknown"})`)
	d.shows("problem", "1005 has failed")
	d.eval(`dial("1006", "left", {outcome: "unknown", gap: true}), dial("1007", "left", {outcome: "unknown", hung_up_by: "1001"}),
		dial("1008", "left", {outcome: "answered"}), dial("1009", "left", {outcome: "busy", calling: "1002"}),
		talk("1", "1002", "1001", "held", "1002")`)
	d.shows("calls", "On hold")
	d.shows("problem", "1005 has failed")
}
