package demo

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/switchsim"
)

// boxesInSite is an expression for the titles of the boxes that are drawn inside a site.
const boxesInSite = `(site => [...document.querySelectorAll(".topology .box")].filter(box => {
	const {x, y} = box.getBBox();
	return x >= site.x && x < site.x + site.width && y >= site.y && y < site.y + site.height;
}).map(box => box.querySelector("title").textContent).join())([...document.querySelectorAll(".topology .site")].find(s => s.textContent == %q).getBBox())`

func TestPage_LostSitePrecedesItsConsequences(t *testing.T) {
	s, url := show(t, program(t))
	b := openBrowser(t)
	b.resize(1100, 680)
	b.open(url + "/cluster")
	b.until(`/Healthy\s+Survives the loss of any node, link or site/.test(view.innerText)`)
	b.picture(picture(t, "web-ui"))
	for _, kind := range []string{"refuse", "drop"} {
		must(t, s.Switch.Break(switchsim.Fault{Kind: kind, Link: 2, Seconds: 600}))
	}
	for _, n := range []*drill.Process{s.Cluster.Nodes[1], s.Cluster.Edges[1]} {
		must(t, n.Freeze())
	}
	b.until(`(f => /^site west/.test(f.innerText) && /n2.*e2.*link.*tserver2/s.test(f.querySelector("ul").innerText))(view.querySelector(".finding"))`)
	b.until(`view.querySelectorAll(".finding:not(.ok)").length == 1`)
	b.until(fmt.Sprintf(boxesInSite, "west") + `.match(/e2, unreachable.*tserver2/) != null`)
	for name, width := range map[string]int{"lost-site": 1100, "lost-site-phone": 360} {
		b.resize(width, 1700)
		b.until(`view.querySelector(".topology svg").clientWidth == view.clientWidth`)
		b.picture(picture(t, name))
	}
	drawsAbsentClientsInTheirSites(t, b)
}

func drawsAbsentClientsInTheirSites(t *testing.T, b *browser) {
	b.eval(`location.hash = "history"`)
	b.until(`!view.querySelector(".topology")`)
	b.eval(`import("/page/topology.js").then(({topology}) => document.body.append(topology({
		members: [
			{id: "n1", site: "east", state: "leader"}, {id: "n2", site: "west", state: "follower"}, {id: "n3", site: "north", state: "follower"},
			{id: "edge-10.1.0.11", site: "east", edge: true}, {id: "edge-10.2.0.11", site: "west", edge: true},
		],
		clients: [{name: "backup", site: "west", lost: true}, {name: "<b>primary", site: "east", lost: true}, {name: "unplaced", lost: true}],
	}, view.clientWidth)))`)
	for site, want := range map[string]string{
		"east":  "n1, leader,edge-10.1.0.11, edge,<b>primary, not connected",
		"west":  "n2, follower,edge-10.2.0.11, edge,backup, not connected",
		"north": "n3, follower",
	} {
		if got := b.eval(fmt.Sprintf(boxesInSite, site)); got != want {
			t.Errorf("site %s has %q, want %q", site, got, want)
		}
	}
	b.picture(picture(t, "absent-clients"))
}
