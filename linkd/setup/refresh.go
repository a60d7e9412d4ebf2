package setup

import (
	"cmp"
	"context"
	"slices"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet"
)

// refresh brings the existing node's file up to date with its cluster, in memory. If the cluster does not
// respond, the file is used as it is.
func (e *extension) refresh(ctx context.Context) error {
	cluster, members, err := e.queryCluster(ctx)
	if err != nil {
		e.printf("Note: %s is used as it is, although the cluster may have changed since (%v).\n", e.From, err)
		return nil
	}
	f, err := parseText(e.text)
	if err != nil {
		return err
	}
	putPeers(f.Body().FirstMatchingBlock("cluster", nil).Body(), currentPeers(e.from, members))
	if err := replaceSeed(f, e.from, cluster); err != nil {
		return err
	}
	e.members, e.text = members, blankLines.ReplaceAll(f.Bytes(), []byte("\n\n"))
	e.from, err = config.Parse(fileName, e.text)
	if err != nil {
		return withoutPositions(err)
	}
	for _, sw := range e.from.Switches {
		if _, err := e.from.Password(sw.Name); err != nil && sw.Protocol != csta && e.Edges == "" {
			e.printf("Warning: the new nodes cannot log in to switch %s: %v\n", sw.Name, err)
		}
	}
	return nil
}

func (e *extension) queryCluster(ctx context.Context) (*config.Shared, []*apipb.Member, error) {
	node, err := e.sys.connect(e.from)
	if err != nil {
		return nil, nil, err
	}
	defer node.Close()
	cluster, err := clusterConfig(ctx, node)
	if err != nil {
		return nil, nil, err
	}
	status, err := node.Status(ctx, new(apipb.StatusRequest))
	return cluster, status.GetMembers(), err
}

// currentPeers returns the cluster's voters. While one is missing, it keeps the file's list with the
// cluster's addresses, because the number of peers sets the number of voters.
func currentPeers(c *config.Config, members []*apipb.Member) []config.Peer {
	var voters []config.Peer
	listed := slices.Clone(c.Cluster.Peers)
	for _, m := range members {
		p := config.Peer{ID: m.Id}
		p.Address, _ = raftnet.SplitDisk(m.Address)
		if m.Id == c.Node.ID {
			p.Address = c.Node.RaftAdvertise
		}
		if i := slices.IndexFunc(listed, func(o config.Peer) bool { return o.ID == m.Id }); i >= 0 {
			listed[i] = p
		}
		if m.Voter {
			voters = append(voters, p)
		}
	}
	self := config.Peer{ID: c.Node.ID, Address: c.Node.RaftAdvertise}
	lostOwnVote := slices.Contains(listed, self) && !slices.Contains(voters, self)
	if len(voters) < len(listed) || len(voters)%2 == 0 || lostOwnVote {
		return listed
	}
	slices.SortFunc(voters, func(a, b config.Peer) int { return cmp.Compare(a.ID, b.ID) })
	return voters
}

// replaceSeed gives a file the cluster's clients and switches, with the file's paths of credentials.
// Blocks that are up to date keep their comments.
func replaceSeed(f *hclwrite.File, c *config.Config, cluster *config.Shared) error {
	replace := func(kind string, own, current *config.Shared) error {
		// A cluster that has never had a client uses those of each file.
		if len(current.Clients)+len(current.Switches) == 0 || len(own.Changes(current)) == 0 {
			return nil
		}
		for _, block := range f.Body().Blocks() {
			if block.Type() == kind {
				f.Body().RemoveBlock(block)
			}
		}
		return appendBlocks(f, current)
	}
	if err := replace("client", &config.Shared{Clients: c.Clients}, &config.Shared{Clients: cluster.Clients}); err != nil {
		return err
	}
	if err := replace("switch", &config.Shared{Switches: c.Switches}, &config.Shared{Switches: cluster.Switches}); err != nil {
		return err
	}
	for _, sw := range cluster.Switches {
		setPaths(f, &sw, c.Files(sw.Name))
	}
	return nil
}

// siteOf returns a member's site; empty if it has none, or if the cluster has not responded.
func (e *extension) siteOf(id string) string {
	for _, m := range e.members {
		if m.Id == id && m.Site != defaultSite {
			return m.Site
		}
	}
	return ""
}
