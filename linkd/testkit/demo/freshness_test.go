package demo

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/operator/access"
)

// statelessStatus is the status of a voter whose data is a rejected copy.
const statelessStatus = `{"health": "no_leader", "applied": {"node": "n1"},
	"verdict": {"condition": "no_leader", "headline": "No leader", "cause": "The data is outdated."},
	"members": [{"id": "n1", "voter": true, "state": "waiting"}]}`

const isCurrent = `document.body.dataset.freshness == "current" && trouble.hidden`

// warns is an expression that is true if the page has a freshness level, and a visible notice with a text.
func warns(level, text string) string {
	return fmt.Sprintf(`document.body.dataset.freshness == %q && trouble.innerText.includes(%q) && %s`, level, text, inWindow("trouble"))
}

func shows(text string) string { return fmt.Sprintf("view.innerText.includes(%q)", text) }

func TestPage_WithoutAStateNamesTheCause(t *testing.T) {
	t.Parallel()
	n := startFakeNode(t, statelessStatus)
	b := openBrowser(t)
	b.open(n.URL)
	b.until(shows("No leader"))
	const want = "No leader\n\nThe data is outdated.\n\nOld counts, because n1 has not loaded the cluster's state: 0 active calls"
	if text := b.eval("view.innerText"); !strings.HasPrefix(text, want) || b.eval(`view.querySelector("button")`) != "null" {
		t.Errorf("the overview is %q", text)
	}
	for view, loaded := range map[string]string{"calls": "No active calls", "clients": "No client sessions", "node/n1": "Node n1"} {
		b.eval(fmt.Sprintf("location.hash = %q", view))
		b.until(shows(loaded))
		b.expect(warns("stale", "No leader: n1 has not loaded the cluster's state"))
	}
}

func TestPage_LeavesANodeThatCannotServeIt(t *testing.T) {
	t.Parallel()
	lacksTokens := failure(http.StatusUnauthorized, "unauthenticated", access.TokensNotLoaded)
	for name, fault := range map[string]response{"without state": lacksTokens, "frozen": {}} {
		t.Run(name, func(t *testing.T) {
			other := startFakeNode(t, statelessStatus)
			own := startFakeNode(t, healthyStatus(other.address()), other.address())
			b := openBrowser(t)
			b.open(own.URL)
			b.until(shows("Healthy"))

			own.set("*", fault)
			b.until(`who.open || ` + shows("The data is outdated."))
			own.set("*", lacksTokens)
			other.set("*", lacksTokens)
			b.until(`who.open || ` + warns("unknown", "linkctl status"))
			b.expect(`!who.open && view.innerText == ""`)
		})
	}
}

// The status is the leader's, but a list comes from the page's own node.
func TestPage_MarksAViewThatIsOlderThanTheStatus(t *testing.T) {
	t.Parallel()
	calls := func(index int) response {
		return success(fmt.Sprintf(`{"applied": {"node": "n1", "index": "%d", "timeMs": "1000"}, "calls": [{"id": "7", "calling": "1001"}]}`, index))
	}
	n := startFakeNode(t, healthyStatus(""))
	n.set("Calls", calls(100))
	b := openBrowser(t)
	b.open(n.URL + "/#calls")
	for _, fault := range []struct {
		method        string
		response      response
		level, notice string
	}{
		{"Status", success(strings.Replace(healthyStatus(""), `"follower", "leader": "n2"`, `"candidate"`, 1)), "stale", "n1 has no contact with the leader"},
		{"Calls", calls(40), "stale", "n1 is behind the leader"},
		{"Calls", failure(http.StatusServiceUnavailable, "unavailable", "overloaded"), "unknown", "cannot be refreshed: overloaded. Showing old data"},
	} {
		b.until(isCurrent + " && " + shows("1001"))
		n.set(fault.method, fault.response)
		b.until(warns(fault.level, fault.notice) + " && " + shows("1001"))
		n.set("Status", success(healthyStatus("")))
		n.set("Calls", calls(100))
	}
	b.until(isCurrent)
	b.expectNoScriptErrors()
}

func TestPage_DemoReconnectsAfterAFailedButton(t *testing.T) {
	t.Parallel()
	const kill = `document.querySelector("[data-break=kill]")`
	look := func(calls int) response {
		return success(fmt.Sprintf(`{"calls": %d, "lost": 0, "stuck": 0, "whole": true, "last": {}, "you": {}, "agents": [], "nodes": [{"id": "n1", "state": "leads"}]}`, calls))
	}
	n := startFakeNode(t, "")
	n.set("look", look(5))
	n.set("kill", response{})
	b := openBrowser(t)
	b.open(n.URL + "/demo")
	b.until("!" + kill + ".disabled")
	b.eval(kill + ".click()")
	n.set("look", response{})
	b.until(warns("unknown", "No response from linkd dev") + ` && said.innerText.trim() == "Status unknown"`)
	n.set("kill", failure(http.StatusBadGateway, "", "")) // for the browser's own retry
	n.CloseClientConnections()
	b.until(`outcome.querySelector(".failed").innerText.startsWith("Kill the leader process failed")`)
	n.set("look", look(6))
	b.until(isCurrent + ` && said.innerText.includes("6 calls") && !` + kill + ".disabled")
	b.expectNoScriptErrors()
}
