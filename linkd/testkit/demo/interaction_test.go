package demo

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// button is an expression for a button in a node's row of the overview.
func button(node, label string) string {
	return fmt.Sprintf(`[...view.querySelectorAll("button")].find(b => b.innerText == %q && b.closest("tr")?.cells[0].innerText == %q)`, label, node)
}

func callList(ids ...int) response {
	var calls []string
	for _, id := range ids {
		calls = append(calls, fmt.Sprintf(`{"id": "%d", "calling": "caller%[1]d"}`, id))
	}
	return success(`{"applied": {}, "calls": [` + strings.Join(calls, ",") + `]}`)
}

func TestPage_RefreshKeepsSelectionFocusAndClick(t *testing.T) {
	t.Parallel()
	n := startFakeNode(t, healthyStatus(""))
	n.set("Calls", callList(2, 3))
	b := openBrowser(t)
	b.resize(1100, 1200)
	b.open(n.URL + "/#calls")
	b.until(shows("caller3"))

	b.eval(`getSelection().selectAllChildren([...view.querySelectorAll("td")].find(e => e.innerText == "caller3"))`)
	n.set("Calls", callList(1, 4, 3, 5))
	b.until(shows("caller5"))
	b.expect(`getSelection().toString() == "caller3"`)

	b.eval(`search.focus()`)
	b.call("Input.insertText", map[string]any{"text": "100"}, nil)
	n.set("Calls", callList(6))
	b.until(shows("caller6"))
	b.expect(`document.activeElement == search && search.value == "100"`)
	b.eval(`search.form.requestSubmit()`)
	b.until(`location.hash == "#calls/100" && search.defaultValue == "100"`)
	b.expect(`document.activeElement == search`)

	b.eval(`location.hash = ""`)
	b.until(shows("Healthy"))
	b.mouse("mousePressed", button("n3", "Drain"))
	n.set("Status", success(strings.Replace(healthyStatus(""), `"Healthy"`, `"Degraded", "problems": [{"finding": {"text": "a new problem"}}]`, 1)))
	b.until(shows("a new problem"))
	b.mouse("mouseReleased", button("n3", "Drain"))
	b.until(`sure.open && sure.querySelector("h1").innerText == "Drain n3?"`)
	b.expectNoScriptErrors()
}

func TestPage_ShowsAButtonsResultInTheWindow(t *testing.T) {
	t.Parallel()
	n := startFakeNode(t, healthyStatus(""))
	b := openBrowser(t)
	b.resize(360, 400)
	b.open(n.URL)
	b.until(shows("Healthy"))
	drain := func(node, want string) (colour string) {
		b.eval(`(e => (e.scrollIntoView(), e.click()))(` + button(node, "Drain") + `)`)
		b.until("sure.open")
		b.eval(`sure.querySelector(".does").click()`)
		b.until(fmt.Sprintf(`outcome.querySelector("p").innerText == %q`, want))
		b.expect("scrollY > 0 && outcome.children.length == 1 && " + inWindow("outcome"))
		return b.eval(`getComputedStyle(outcome.firstChild).borderColor`)
	}
	succeeded := drain("n1", "Drain n1: done.")
	n.set("DrainMember", failure(http.StatusServiceUnavailable, "unavailable", "no leader is known"))
	if failed := drain("n3", "Drain n3 failed: no leader is known"); failed == succeeded {
		t.Errorf("a failure and a success both have the colour %s", failed)
	}
	b.picture(picture(t, "failed-button-phone"))
	if sent := n.count("DrainMember"); sent != 2 {
		t.Errorf("two clicks sent %d requests", sent)
	}
}

func TestPage_ExplainsAnAddressThatShowsNothing(t *testing.T) {
	t.Parallel()
	n := startFakeNode(t, healthyStatus(""))
	n.setRole("reader")
	for _, method := range []string{"Calls", "CallHistory", "Devices"} {
		n.set(method, failure(http.StatusNotFound, "not_found", "unknown object"))
	}
	b := openBrowser(t)
	b.open(n.URL)
	b.until(shows("Healthy"))
	b.expect(`!document.querySelector("nav").innerText.includes("Audit") && !view.querySelector("button")`)
	for address, want := range map[string]string{
		"calls/%2312": "Call 12 is not active", "ended/%2313": "Call 13 is not among the ended calls", "calls/%23x": `"x" is not a call ID`,
		"call/abc": `"abc" is not a call ID`, "call/0": `"0" is not a call ID`, "dn/pbx/9": "There is no DN 9 on switch pbx", "audit": "requires a token with the role operator",
	} {
		b.eval(fmt.Sprintf("location.hash = %q", address))
		b.until(isCurrent + " && " + shows(want))
		if strings.Contains(address, "%23") {
			b.expect(`search.value.startsWith("#")`)
		}
	}
	b.expectNoScriptErrors()
}

func TestPage_PromptsAgainForARejectedToken(t *testing.T) {
	t.Parallel()
	n := startFakeNode(t, healthyStatus(""))
	n.set("*", failure(http.StatusUnauthorized, "unauthenticated", "unknown token"))
	b := openBrowser(t)
	b.open(n.URL)
	b.until(`who.open && who.querySelector(".bad").innerText == ""`)
	token := "holdline_" + strings.Repeat("A", 43)
	b.signIn(token)
	b.until(`who.open && who.querySelector(".bad").innerText == "unknown token"`)
	n.unset("*")
	b.signIn(token)
	b.until(isCurrent + " && " + shows("Healthy"))

	n.set("*", failure(http.StatusUnauthorized, "unauthenticated", "the token has expired"))
	b.until(`who.open && view.innerText == ""`)
}

func (b *browser) signIn(token string) {
	b.t.Helper()
	b.until("who.open")
	b.call("Page.bringToFront", nil, nil) // a hidden tab delays a dialog's close event
	b.eval(fmt.Sprintf(`new Promise(closed => {
		who.addEventListener("close", closed);
		who.querySelector("input").value = %q;
		who.querySelector("button").click();
	})`, token))
}
