package node

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet"
)

func TestNodeThatCatchesUpIsNoSecondCluster(t *testing.T) {
	members := func(disk string, ids ...string) (all []raft.Server) {
		for _, id := range ids {
			all = append(all, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(raftnet.JoinDisk(id+":7400", disk+id))})
		}
		return all
	}
	clusters := ledClusters(map[string]standing{
		"n3": {ID: "n3", Disk: "newn3", Leader: "n3", Last: 900, Members: members("new", "n1", "n3")},
		"n1": {ID: "n1", Disk: "newn1", Leader: "n3", Last: 64, Members: members("old", "n1", "n2", "n3")},
	})
	if len(clusters) != 1 || clusters[0].ID != "n3" {
		t.Errorf("got %d clusters, want only that of n3", len(clusters))
	}
}
