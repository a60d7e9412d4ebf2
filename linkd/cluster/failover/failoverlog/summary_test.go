package failoverlog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/cluster/failover"
)

// candidate is a node before its election.
type candidate struct{ *failover.Recorder }

// follow keeps contact with the leader of a term for a time.
func (c candidate) follow(term uint64, d time.Duration) {
	c.Contact(term, time.Now())
	for range d / failover.ContactInterval {
		time.Sleep(failover.ContactInterval)
		c.Contact(term, time.Now())
	}
}

// loseLeader gives the leader up after a silence.
func (c candidate) loseLeader(silence time.Duration) {
	heard := time.Now()
	time.Sleep(silence)
	c.Sign(failover.LastHeard, "", heard)
}

func TestPauseIncludesAQuorumLoss(t *testing.T) {
	const term, election = 3, 500 * time.Millisecond
	for _, test := range []struct {
		name    string
		history func(candidate) // from the last contact with a working leader to the election
		kind    failover.Kind
		pause   time.Duration
	}{
		{"the leader returns only to step down", func(c candidate) {
			c.loseLeader(time.Second)
			time.Sleep(29 * time.Second)
			c.Follows("n1")
			c.follow(term, 0)
			c.loseLeader(election)
		}, failover.Start, 30*time.Second + election},
		{"the node was frozen with the leader", func(c candidate) {
			time.Sleep(5 * time.Second)
			c.follow(term, failover.ContactInterval)
			c.loseLeader(election)
		}, failover.Silence, 5*time.Second + failover.ContactInterval + election},
		{"the frozen leader is killed", func(c candidate) {
			time.Sleep(30 * time.Second)
			c.Sign(failover.StreamEnded, "", time.Now())
			c.Sign(failover.Standing, failover.Crash, time.Now())
		}, failover.Start, 30 * time.Second},
		{"the leader never returns", func(c candidate) {
			c.loseLeader(time.Second)
			time.Sleep(time.Hour)
		}, failover.Start, time.Hour + time.Second},
		{"the node rejoined a working cluster", func(c candidate) {
			time.Sleep(30 * time.Second)
			c.follow(term, 2*time.Second)
			c.loseLeader(election)
		}, failover.Silence, election},
		{"another leader ended the quorum loss", func(c candidate) {
			time.Sleep(30 * time.Second)
			c.follow(term+1, 0)
			c.loseLeader(election)
		}, failover.Silence, election},
		{"leadership is transferred to a node that has just returned", func(c candidate) {
			time.Sleep(30 * time.Second)
			c.follow(term, 0)
			c.Sign(failover.Asked, failover.Planned, time.Now())
			time.Sleep(election)
		}, failover.Planned, election},
		{"the leader exits between two heartbeats", func(c candidate) {
			time.Sleep(3 * failover.ContactInterval)
			c.Sign(failover.StreamEnded, failover.Crash, time.Now())
			time.Sleep(election)
		}, failover.Crash, election},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				recorder, _ := failover.New(nil)
				c := candidate{recorder}
				c.follow(term, time.Minute)
				test.history(c)
				c.Elected(term + 2)
				c.Mark(failover.Claimed, "pbx")
				c.Gaps("pbx", 0)
				f := Summarise("n2", c.Recent())[0]
				if pause := time.Duration(f.PauseUs) * time.Microsecond; f.Kind != string(test.kind) || pause != test.pause {
					t.Errorf("got %s with a pause of %s, want %s with %s", f.Kind, pause, test.kind, test.pause)
				}
			})
		})
	}
}

func TestPauseIsUnknownAfterAStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := failover.New(nil)
		n.Elected(7)
		time.Sleep(time.Second)
		n.Mark(failover.Claimed, "pbx")
		n.Gaps("pbx", 0)
		if f := Summarise("n1", n.Recent())[0]; f.Kind != string(failover.Start) || f.PauseUs != 0 {
			t.Errorf("got %v", f)
		}
	})
}
