package raftnet

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/raftnet/pipenet"
)

func TestRaftTakesASpareStreamAndTheOthersExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := pipenet.New()
		from, to := pipePort(t, n, "n1"), pipePort(t, n, "n2")
		from.Preconnect("n2")
		from.Preconnect("n2")
		for range spareStreams {
			far, err := to.Raft().Accept()
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				defer far.Close()
				_, _ = io.Copy(io.Discard, far)
			}()
		}
		synctest.Wait()
		stream, err := from.Raft().Dial("n2", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * spareLife)
		if _, err := stream.Write([]byte("append")); err != nil {
			t.Errorf("the stream has expired with the other spares: %v", err)
		}
		if s := to.Stats(); s.Accepted != spareStreams+1 || s.RaftStreams != 1 || s.PeerConns != 1 || s.StreamEnds != 0 {
			t.Errorf("the far port counted %+v, want %d connections, of which a stream and one for calls are open", s, spareStreams+1)
		}
	})
}
