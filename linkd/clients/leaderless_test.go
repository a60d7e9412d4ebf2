package clients

import (
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/cluster/proposer"
)

// cutOff is a node that has lost the cluster.
type cutOff struct{ here }

func (cutOff) Live() bool { return false }

// expiringStream records the ordinals that are expired.
type expiringStream struct {
	proposer.Stream
	expired []uint64
}

func (s *expiringStream) Expire(ordinal uint64) { s.expired = append(s.expired, ordinal) }

// The stream would otherwise propose the request to the next leader, after its client has received an error.
func TestRequestThatItsNodeFailsExpiresInTheStream(t *testing.T) {
	node := here{newFeatures(t, 0)}
	c := &Conn{l: &Listener{d: Deps{Edge: true, Replica: node, Role: cutOff{node}}}}
	c.dialect = lines{c}
	stream := new(expiringStream)
	s := &Session{c: c, stream: stream}
	now := time.Unix(1000, 0)
	for ordinal, age := range []time.Duration{time.Hour, 0} {
		s.requests.enqueue(Command{Work: true, submitted: now.Add(-age)})
		s.requests.await(uint64(ordinal+1), s.requests.dequeue().Request)
	}
	s.failOverdue(now)
	if want := []uint64{1}; !slices.Equal(stream.expired, want) {
		t.Errorf("the requests %v have expired, want %v", stream.expired, want)
	}
}
