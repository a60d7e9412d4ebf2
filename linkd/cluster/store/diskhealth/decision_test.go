package diskhealth

import (
	"fmt"
	"testing"
)

var (
	prompt   = Peer{Sync: Prompt}
	doubtful = Peer{Sync: Doubtful}
	missing  = Peer{}
)

// leader returns the view of n1, whose peers are named n2, n3 and so on.
func leader(peers ...Peer) Cluster {
	for i := range peers {
		peers[i].ID = fmt.Sprint("n", i+2)
	}
	return Cluster{Leading: true, Voting: true, Peers: peers}
}

func TestNodeYieldsOnlyToAHealthyQuorum(t *testing.T) {
	pbx := []string{"pbx"}
	witness := Peer{Drained: true, Sync: Prompt, LostSwitches: pbx}
	drained := Peer{Drained: true, Report: prompt.Report}
	unlinked := Peer{Report: witness.Report}
	young := Peer{Sync: Prompt, Uncovered: true}
	cutFrom := func(id string) Peer { return Peer{Sync: Prompt, LostVoters: []string{id}} }
	for name, test := range map[string]struct {
		cluster       Cluster
		slow, stalled verdict
	}{
		"one node":                    {leader(), stay, stay},
		"two nodes":                   {leader(prompt), stay, stay},
		"healthy followers":           {leader(prompt, prompt), yield, yield},
		"shared storage":              {leader(missing, missing), stay, stay},
		"a dead or stalled follower":  {leader(prompt, missing), stay, stay},
		"three healthy of five":       {leader(prompt, missing, prompt, prompt), yield, yield},
		"two healthy of five":         {leader(prompt, missing, prompt, missing), stay, stay},
		"a witness and a successor":   {leader(witness, prompt), yield, yield},
		"a witness and a drained one": {leader(witness, drained), stay, stay},
		"partitioned followers":       {leader(cutFrom("n3"), cutFrom("n2")), stay, stay},
		"a slow or older follower":    {leader(prompt, doubtful), stay, lastResort},
		"no successor has a link":     {leader(unlinked, witness), stay, lastResort},
		"no node has a link":          {Cluster{Leading: true, Voting: true, LostSwitches: pbx, Peers: []Peer{unlinked, unlinked}}, yield, yield},
		"one young standby":           {leader(young, prompt), yield, yield},
		"only young standbys":         {leader(young, young), awaitCover, yield},
		"a follower":                  {Cluster{Voting: true, Peers: []Peer{prompt, prompt}}, stay, yield},
		"a follower that is needed":   {Cluster{Voting: true, Peers: []Peer{prompt, missing}}, stay, stay},
		"an edge":                     {Cluster{Peers: []Peer{prompt, prompt, missing}}, stay, yield},
		"a node that is starting":     {Cluster{}, stay, stay},
	} {
		for disk, want := range map[State]verdict{Healthy: stay, Suspect: stay, Slow: test.slow, Stalled: test.stalled} {
			if got := decide(disk, test.cluster); got != want {
				t.Errorf("%s, with a %s disk: verdict %d, want %d", name, disk, got, want)
			}
		}
	}
}
