package proposer

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestEachNewLeaderReceivesAPendingSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leaders := make(map[string]*Proposer)
		for _, address := range []string{"first", "second", "late"} {
			p, stop := start(t, &fakeRaft{state: raft.Leader}, nil)
			defer stop()
			leaders[address] = p
		}
		r, failures := &fakeRaft{state: raft.Follower, leader: "first"}, 2
		p := New(Options{
			Raft: r, NowMS: func() int64 { return 1 }, Logger: hclog.NewNullLogger(), View: fsm.New().View,
			Forward: func(ctx context.Context, to string, data []byte) ([]byte, error) {
				if to == "second" && failures > 0 {
					failures--
					return nil, errors.New("connection reset")
				}
				return leaders[to].Hand(ctx, data)
			},
		})
		leaders["self"] = p
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { p.Run(ctx) })
		if err := p.Stream("client", 1).Send(ctx, func(ordinal uint64) *fsmpb.Command {
			return &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: 3, Attachment: 4, Ordinal: ordinal}}}
		}, []byte("1234")); err != nil {
			t.Fatal(err)
		}
		for _, x := range []struct {
			leader string
			state  raft.RaftState
			after  time.Duration
			want   string
		}{
			{"second", raft.Follower, time.Second, "1234"},
			{"self", raft.Leader, time.Second, "1234"},
			{"late", raft.Follower, secretLife, ""},
		} {
			time.Sleep(x.after)
			r.mu.Lock()
			r.leader, r.state = raft.ServerAddress(x.leader), x.state
			r.mu.Unlock()
			p.LeaderChanged()
			time.Sleep(time.Second)
			if got, _ := leaders[x.leader].Take(3, 4, 1); string(got) != x.want {
				t.Errorf("leader %s has the secret %q, want %q", x.leader, got, x.want)
			}
		}
	})
}
