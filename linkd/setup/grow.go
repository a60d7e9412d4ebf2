package setup

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet"
)

// A cluster of several voters grows without an outage. The new nodes join as reserve nodes, and the leader
// promotes them once its own file lists them as peers.

// growsQuorum reports whether the flags add voters to a cluster that has several.
func (e *extension) growsQuorum() bool {
	return len(e.from.Cluster.Peers) > 1 && e.Replace == "" && (e.Hosts != "" || e.Nodes != 0)
}

// grownLayout plans the further voters.
func (e *extension) grownLayout() (*layout, error) {
	switch {
	case e.from.IsEdge():
		return nil, invalid("%s is an edge's file, which lacks the switch: use a voter's", e.From)
	case e.Witness+e.Edges != "", e.Hosts != "" && e.Nodes != 0:
		return nil, invalid("further voters need either --hosts or --nodes, without --witness or --edges")
	}
	l := new(layout)
	if err := l.keepVoters(e.from, Options{}); err != nil {
		return nil, err
	}
	for _, n := range l.nodes {
		n.site = e.siteOf(n.id)
	}
	present := len(l.nodes)
	places, err := e.newPlaces(l)
	if err != nil {
		return nil, err
	}
	if total := present + len(places); total == present || total != 5 && total != 7 {
		return nil, invalid("the cluster has %d voters, and can grow to 5 or 7, not %d: name two more hosts with --hosts", present, total)
	}
	isMember := func(id string) bool {
		return slices.ContainsFunc(e.members, func(m *apipb.Member) bool { return m.Id == id })
	}
	for number := present + 1; len(places) > 0; number++ {
		if id := fmt.Sprint("n", number); !l.has(id) && !isMember(id) {
			l.nodes = append(l.nodes, &node{id: id, location: places[0], isAdded: true})
			places = places[1:]
		}
	}
	return l, l.place(e.Options, e.sys, e.from)
}

// newPlaces returns the locations of the further voters. --hosts may also list the present ones.
func (e *extension) newPlaces(l *layout) (places []location, err error) {
	if e.Nodes != 0 {
		return slices.Repeat([]location{{host: l.nodes[0].host}}, min(max(e.Nodes-len(l.nodes), 0), len(l.nodes)+2)), nil
	}
	unlisted := slices.Clone(l.nodes)
	for _, text := range list(e.Hosts) {
		at, err := parseLocation(text)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(unlisted, func(n *node) bool { return n.host == at.host && cmp.Or(at.port, n.port) == n.port })
		if i >= 0 {
			unlisted = slices.Delete(unlisted, i, i+1)
			continue
		}
		if id := e.memberOn(at.host); id != "" && !l.hasNodeOn(at.host) {
			return nil, invalid("%s already runs node %s: choose another host, or give a reserve node a vote with linkd edit --add-peer", at.host, id)
		}
		places = append(places, at)
	}
	return places, nil
}

// memberOn returns the ID of a member that runs on a host, or an empty string.
func (e *extension) memberOn(host string) string {
	for _, m := range e.members {
		address, _ := raftnet.SplitDisk(m.Address)
		if at, _ := splitAddress(address); at == host {
			return m.Id
		}
	}
	return ""
}

// addedPeers returns the further voters, as --add-peer takes them.
func (l *layout) addedPeers() (peers []string) {
	for _, n := range l.nodes {
		if n.isAdded {
			peers = append(peers, n.id+"="+n.address())
		}
	}
	return peers
}

// printPromotion prints the steps that give the further voters their votes.
func (e *extension) printPromotion() {
	from, _ := filepath.Abs(e.From) // grownLayout has found the working directory
	edit, restart := []string{"linkd", "edit", "--add-peer", strings.Join(e.layout.addedPeers(), ",")}, e.sudo(true)+"systemctl restart holdline"
	subject := "on each earlier voter's host in turn"
	if e.layout.inPlace {
		edit, restart = append(edit, "--config", from), e.restart(from, from+".log")
		subject = "for each earlier voter in turn, with its own file"
	}
	e.printf("\nThey join as reserve nodes. To give them votes, run this %s:\n", subject)
	e.printf("  %s%s\n  %s\n  %s status --wait\n", e.sudo(!e.layout.inPlace), shell(edit...), restart, e.linkctl(e.from.Node.APISocket))
}

// addPeers adds peers of the form ID=HOST[:PORT] to a file's text, unless it has them.
func addPeers(text []byte, c *config.Config, flag string) ([]byte, error) {
	peers := slices.Clone(c.Cluster.Peers)
	_, usualPort := splitAddress(peers[0].Address)
	for _, item := range list(flag) {
		id, address, ok := strings.Cut(item, "=")
		if !ok {
			return nil, invalid("--add-peer needs an ID and an address, as in n4=10.0.0.4,n5=10.0.0.5")
		}
		host, port, err := parseAddress(address)
		if err != nil {
			return nil, err
		}
		if p := (config.Peer{ID: id, Address: joinAddress(host, cmp.Or(port, usualPort))}); !slices.Contains(peers, p) {
			peers = append(peers, p)
		}
	}
	if len(peers)%2 == 0 {
		return nil, invalid("%d voters tolerate no more failures than %d: add two peers at once", len(peers), len(peers)-1)
	}
	if len(peers) == len(c.Cluster.Peers) {
		return text, nil
	}
	f, err := parseText(text)
	if err != nil {
		return nil, err
	}
	putPeers(f.Body().FirstMatchingBlock("cluster", nil).Body(), peers)
	return hclwrite.Format(f.Bytes()), nil
}
