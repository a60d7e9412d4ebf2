package appserver

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"
)

// limit is something of which each client has a share.
type limit struct{ what, remedy string }

var (
	connectionLimit = limit{"connections", "make the client reuse or close its connections, or raise max_streams and max_streams_per_client"}
	streamLimit     = limit{"event streams", "make the client close its streams, or raise max_streams and max_streams_per_client"}
	dataLimit       = limit{"attached data", "make the client attach less data or update it less often, or raise data_per_second"}
)

const (
	reportFor   = 5 * time.Minute // after a client last reached its share
	maxReported = 32
)

// Reached is a client that has reached one of its shares.
type Reached struct{ Client, Condition, Remedy string }

// Shares collects the clients that have lately reached a share on one of a node's listeners. The zero
// value is ready to use.
type Shares struct {
	mu   sync.Mutex
	last map[Reached]time.Time
}

// Reached lists them by client.
func (s *Shares) Reached() []Reached {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	return slices.SortedFunc(maps.Keys(s.last), func(a, b Reached) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.Condition, b.Condition))
	})
}

func (s *Shares) expire() {
	maps.DeleteFunc(s.last, func(_ Reached, at time.Time) bool { return time.Since(at) > reportFor })
}

// note reports whether the condition is new.
func (s *Shares) note(r Reached) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expire()
	_, known := s.last[r]
	if !known && len(s.last) >= maxReported {
		return false
	}
	if s.last == nil {
		s.last = make(map[Reached]time.Time)
	}
	s.last[r] = time.Now()
	return !known
}

// reached reports a client that has reached its share, in the node's log and status.
func (s *Server) reached(share string, l limit) {
	client := strings.TrimPrefix(share, "client:")
	condition := fmt.Sprintf("limits client %s, which has reached its share of %s on app_listener %s", client, l.what, s.o.Name)
	if s.d.Shares.note(Reached{client, condition, l.remedy}) {
		s.log.Warn("application has reached its share", "client", client, "of", l.what, "advice", l.remedy)
	}
}

// Each event of a call stores all of its attached data, and a journal has room for 25 MB.
const (
	freeData  = 512     // bytes that the journal allows an average event
	dataBurst = 2 << 20 // bytes
)

// limitData charges a client for the attached data that its request puts into the journal. Requests that
// only store it again have a rate of their own, so that a client's updates never block its call control.
func (s *Server) limitData(q *request, c *fsmpb.KeyedRequest) *problem {
	of, counted := dataBytes, "update"
	if c.GetRequest().GetData() == nil && c.GetSetCallData() == nil {
		if of, counted = repeatedBytes, "hold, consultation and transfer"; !slices.Contains(repeatable, c.GetRequest().GetService()) {
			return nil
		}
	}
	size := q.journalledData(c) - freeData
	if size <= 0 {
		return nil
	}
	if p := s.limitDN(q, of, s.o.DataPerSecond, dataBurst, size); p != nil {
		return p
	}
	r := s.limiter(rated{q.share(), of}, s.o.DataPerSecond, dataBurst).ReserveN(time.Now(), min(size, dataBurst))
	wait := r.Delay()
	if wait == 0 {
		return nil
	}
	r.Cancel()
	s.reached(q.share(), dataLimit)
	p := fail(http.StatusTooManyRequests, "too_many_requests", "data limit exceeded: a client may attach %d bytes per second (data_per_second), and each %s counts all of its call's data", s.o.DataPerSecond, counted)
	p.retryAfter = wait
	return p
}

// repeatable are the services with which a client can cause any number of events in one call.
var repeatable = []fsmpb.Service{
	fsmpb.Service_HOLD_CALL, fsmpb.Service_CONSULTATION_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_DEFLECT_CALL,
}

// journalledData is the size of a call's data after a request.
func (q *request) journalledData(c *fsmpb.KeyedRequest) (size int) {
	r, set := c.GetRequest(), c.GetSetCallData()
	data := cmp.Or(r.GetData(), set.GetData())
	call, _ := q.v.Call(cmp.Or(r.GetFirst(), set.GetConnection()).GetCall())
	sizes := make(map[string]int)
	for _, x := range slices.Concat(call.GetData().GetNamed().GetVariables(), data.GetNamed().GetVariables()) {
		sizes[fmt.Sprint(x.Name, " ", x.Element)] = proto.Size(x)
	}
	for _, n := range sizes {
		size += n
	}
	return size + len(call.GetData().GetUserData()) + len(call.GetData().GetCorrelator())
}

// rated is one of a client's rates.
type rated struct {
	share string
	of    rateKind
}

type rateKind int

const (
	requests rateKind = iota
	openings          // of streams, all of which may move here at once
	dataBytes
	repeatedBytes // of attached data that call control stores again
)

func (s *Server) limiter(key rated, perSecond, burst int) *rate.Limiter {
	s.mu.Lock()
	defer s.mu.Unlock()
	limiter, ok := s.rates.Get(key)
	if !ok {
		limiter = rate.NewLimiter(rate.Limit(perSecond), burst)
		s.rates.Add(key, limiter)
	}
	return limiter
}

func (s *Server) limitRate(q *request, of rateKind) *problem {
	burst := 2 * s.o.RequestsPerSecond
	if of == openings {
		burst += s.o.MaxStreamsPerClient
	}
	if p := s.limitDN(q, of, s.o.RequestsPerSecond, burst, 1); p != nil {
		return p
	}
	if !s.limiter(rated{q.share(), of}, s.o.RequestsPerSecond, burst).Allow() {
		return fail(http.StatusTooManyRequests, "too_many_requests", "rate limit exceeded: a client may send %d requests per second (requests_per_second)", s.o.RequestsPerSecond)
	}
	return nil
}
