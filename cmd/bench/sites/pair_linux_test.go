package sites

import (
	"cmp"
	"os"
	"testing"

	"github.com/holdline/holdline/transport/switchsim"
)

// TestPair takes a T-Server pair with a last link to the switch through the faults in docs/guides/tserver.md.
// SITES_RELEASE may name the linkd of the last release, from which the upgrade then starts.
func TestPair(t *testing.T) {
	linkd := os.Getenv("SITES_LINKD")
	for name, test := range map[string]func(*centre){"edges": loseEdges, "voters": loseEachVoter, "quorum": loseQuorum, "restarts": restartAll} {
		inNamespace(t, name, func(t *testing.T) { test(newCentre(t, linkd, "east", "west", "north")) })
	}
	inNamespace(t, "power-cut", func(t *testing.T) { cutPower(newCentre(t, linkd, "east", "east", "west")) })
	inNamespace(t, "upgrade", func(t *testing.T) {
		upgrade(newCentre(t, cmp.Or(os.Getenv("SITES_RELEASE"), linkd), "east", "west", "north"))
	})
}

func loseEdges(c *centre) {
	c.step("dead edge", edgeLink, noLink, func() { c.kill(eastEdge) })
	c.step("both edges dead", voterLink, noLink, func() { c.kill(westEdge) })
	c.run(eastEdge, westEdge)
	c.returnToEdges(voterLink)
	c.statusWait(n1, "--clients")
}

func loseEachVoter(c *centre) {
	for i := range voters {
		c.lead(i)
		c.step("dead host of the leader", edgeLink, edgeLink, func() {
			must(c.t, c.hosts[i].Vanish())
			c.kill(i)
		})
		must(c.t, c.hosts[i].Return())
		c.run(i)
		c.statusWait(i, "--clients")
	}
	c.lead(n1)
	c.step("isolated site", edgeLink, noLink, func() {
		for _, i := range []int{n1, eastEdge} {
			cut(c.wan, c.hosts[i].Address, c.hosts[n2].Address, c.hosts[n3].Address, c.hosts[westEdge].Address)
		}
	})
	c.step("site back", edgeLink, edgeLink, c.wan.Heal)
}

func loseQuorum(c *centre) {
	for _, lost := range [][]int{{n1, n2}, {n2, n3}} { // with the leader, and without
		c.lead(n1)
		c.step("quorum loss", lastLink, noLink, func() { c.kill(lost...) })
		c.run(lost...)
		c.returnToEdges(lastLink)
		c.statusWait(n1, "--clients")
	}
}

func restartAll(c *centre) {
	c.step("PBX restart of 8 s", edgeLink, edgeLink, func() {
		must(c.t, c.sw.Break(switchsim.Fault{Kind: "crash", Restart: true, Seconds: 8}))
		c.awaitLinks(noLink, noLink)
	})
	all := []int{n1, n2, n3, eastEdge, westEdge}
	c.step("no node runs", lastLink, noLink, func() { c.kill(all...) })
	c.step("cold start", lastLink, edgeLink, func() { c.run(all...) })
	c.returnToEdges(lastLink)
	c.statusWait(n1, "--clients")
}

// cutPower follows docs/guides/backup-restore.md. East's T-Server keeps running, without its edge.
func cutPower(c *centre) {
	east := []int{n1, n2, eastEdge}
	c.step("east's edge lost", edgeLink, noLink, func() { c.kill(eastEdge) })
	c.step("east's voters lost", lastLink, noLink, func() { c.kill(n1, n2) })
	c.step("recovery", lastLink, edgeLink, func() {
		c.stop(n3)
		c.linkd(n3, "recover", "--yes")
		c.run(n3)
		c.linkd(westEdge, "rejoin")
	})
	c.step("switchover", edgeLink, noLink, c.ha.SwitchOver)
	c.step("east rejoins", edgeLink, edgeLink, func() {
		c.run(east...)
		for _, i := range east {
			c.linkd(i, "rejoin")
		}
		c.statusWait(n3, "--clients")
	})
}

// upgrade follows docs/guides/upgrade.md.
func upgrade(c *centre) {
	c.step("rolling upgrade", edgeLink, edgeLink, func() {
		for i := range c.nodes {
			c.stop(i)
			c.run(i)
			c.statusWait(i, "--clients")
			if primary, backup := c.links(); primary != edgeLink || backup != edgeLink {
				c.t.Errorf("after the restart of host %d, the pair's links are %s and %s", i+1, primary, backup)
			}
		}
	})
}
