package demo

import (
	"strings"
	"testing"
)

// The detail views, the ended calls and the state filters show the cluster's data, and a
// state's duration is not the uptime.
func TestPage_Details(t *testing.T) {
	_, url := show(t, program(t))
	b := openBrowser(t)
	b.open(url + "/cluster")
	b.until(`/leader for \d+ s/.test(view.innerText) && view.querySelectorAll(".u-axis").length == 6`)

	b.until(`[...view.querySelectorAll("a[href^='#node/']")].every(a => a.closest("tr").cells[3].innerText)`) // each has an uptime

	// A follower is drained once it has been up for a while.
	const follower = `[...view.querySelectorAll("tr")].find(r => /follower/.test(r.cells[2]?.innerText) && r.querySelector("a[href^='#node/']"))`
	b.until(`parseInt(` + follower + `.cells[3].innerText) > 15`)
	id := b.eval(follower + `.cells[0].innerText`)
	press := func(button, result string) {
		t.Helper()
		b.until("(" + button + ".click(), sure.open)")
		b.eval(`sure.querySelector(".does").click()`)
		b.until(`outcome.querySelector(".succeeded").innerText.startsWith("` + result + `")`)
	}
	press(`[...view.querySelectorAll("button")].find(b => b.innerText == "Resync")`, "Resync switch pbx: done, ")
	press(button(id, "Drain"), "Drain "+id+": done.")
	const drained = `[...view.querySelectorAll("tr")].find(r => /drained for \d+ s/.test(r.cells[2]?.innerText))`
	b.until(drained + " != null")
	if b.eval(`(r => parseInt(r.cells[2].innerText.match(/\d+/)) + 10 < parseInt(r.cells[3].innerText))(`+drained+`)`) != "true" {
		t.Errorf("the time since the drain is the uptime:\n%s", b.eval("view.innerText"))
	}

	visit := func(hash string, want ...string) {
		t.Helper()
		b.eval(`(view.replaceChildren(), location.hash = "` + hash + `")`)
		for _, text := range want {
			b.until(`view.innerText.includes("` + text + `")`)
		}
	}
	visit("node/"+id, "Node "+id, "drained for", "Raft address", "Applied index")
	visit("dn/pbx/1001", "DN 1001", "active, resynced", "Cross reference")
	visit("clients", "Last rejection", "cisco", "connected", "Reconnects")
	b.picture(picture(t, "clients"))
	visit("history", "Failovers", "Alarms")
	b.until(`/time zone, \w/.test(zone.innerText)`)
	for name, width := range map[string]int{"history": 1100, "history-phone": 360} {
		b.resize(width, 700)
		b.picture(picture(t, name))
	}
	b.resize(1100, 700)
	visit("calls/?connected", "Connections")
	if rows := b.eval(`[...view.querySelectorAll("tbody tr")].filter(r => !r.innerText.includes("connected")).length`); rows != "0" {
		t.Errorf("%s calls without a connected party pass the filter", rows)
	}
	visit("dns/?in_call", "Monitored")
	if rows := b.eval(`[...view.querySelectorAll("tbody tr")].filter(r => !r.querySelector("a[href^='#call/']")).length`); rows != "0" {
		t.Errorf("%s idle DNs pass the filter", rows)
	}
	visit("ended/?answered", "Waited", "Talked")
	call := b.eval(`view.querySelector("tbody a").innerText`)
	visit("call/"+call, "Call "+call, "answered at", "ended at")
	if errs := b.complaints(); len(errs) > 1 || len(errs) == 1 && !strings.Contains(errs[0], "/Calls") { // the lookup among active calls fails
		t.Errorf("console errors: %v", errs)
	}
}
