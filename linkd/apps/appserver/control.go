package appserver

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/replica"
)

const (
	maxKey       = 255                    // bytes of an idempotency key
	outcomeSlack = 7 * time.Second        // beyond a request's deadline, for the resync that decides its outcome
	linkWait     = 3 * time.Second        // for a link, so that a failover rejects no request
	linkRetry    = 200 * time.Millisecond // between attempts meanwhile
	callWait     = time.Second            // for a call that another node has already reported
)

// builder turns a request with its body into a command without switch, client and key.
type builder func(q *request, body []byte) (*fsmpb.KeyedRequest, *problem)

// plan is a builder for a request that may take several commands, each on a connection of its own.
type plan func(q *request, body []byte) ([]*fsmpb.KeyedRequest, *problem)

func single(build builder) plan {
	return func(q *request, body []byte) ([]*fsmpb.KeyedRequest, *problem) {
		c, p := build(q, body)
		return []*fsmpb.KeyedRequest{c}, p
	}
}

// done is the response to a request that took effect.
type done struct {
	Result string `json:"result"`
	Call   string `json:"call,omitempty"`
}

// control returns the handler that runs a request once per idempotency key.
func (s *Server) control(build plan) handler {
	return func(q *request) (any, *problem) {
		key, body, p := readControl(q)
		if p == nil {
			p = s.narrow(q, dnInBody(body))
		}
		if p != nil {
			return nil, p
		}
		key = q.ownKey(key)
		ctx, cancel := context.WithTimeout(q.Context(), time.Duration(q.v.Settings().IntentMs)*time.Millisecond+outcomeSlack)
		defer cancel()
		id := q.callOf(q.PathValue("id"))
		s.awaitCall(q, id, func() bool {
			return slices.ContainsFunc(q.v.CallsOfRecord(id), func(c *fsm.Call) bool { return len(c.Connections) > 0 })
		})
		sum := fingerprint(q, body)
		// A retry gets the first outcome, whatever has become of the call since.
		o, ok := q.v.KeyedOutcome(q.client.Identity, key)
		if !ok || fsm.Retryable(o) && bytes.Equal(o.Fingerprint, sum) {
			steps, p := build(q, body)
			if p == nil {
				o, p = s.execute(ctx, q, steps, key, sum)
			}
			if p != nil {
				return nil, p
			}
		} else if bytes.Equal(o.Fingerprint, sum) {
			o = s.awaitOutcome(ctx, o.Client, key, o.Number)
		}
		if o != nil && !bytes.Equal(o.Fingerprint, sum) {
			return nil, fail(http.StatusUnprocessableEntity, "key_reused", "this Idempotency-Key was used for another request")
		}
		return s.responseTo(o)
	}
}

// execute runs a request's commands in order, and returns the outcome of the last, or of the first that
// fails. Only the last has the request's key, so a retry continues with the commands that remain.
func (s *Server) execute(ctx context.Context, q *request, steps []*fsmpb.KeyedRequest, key string, sum []byte) (o *fsmpb.KeyedOutcome, p *problem) {
	for _, c := range steps {
		if r := c.GetRequest(); r != nil {
			r.Destination = q.client.NumberToDial(q.v, q.sw, r.Destination)
			if refusal := q.client.CheckNumber(q.v, q.sw, r.Destination); refusal != nil {
				p = fail(http.StatusConflict, "rejected", "the request was rejected: %s", refusal.Text)
				p.CSTAError = refusal.Category + "/" + refusal.Value
				return nil, p
			}
		}
		if p = cmp.Or(q.allow(c, s.d.Protocols.Of(q.v, q.sw)), q.checkLevel(c)); p == nil {
			p = s.limitData(q, c)
		}
		if p != nil {
			return nil, p
		}
	}
	for i, c := range steps {
		c.Switch, c.Client, c.Key, c.Fingerprint = q.sw, q.client.Identity, key, sum
		if c.GetRequest().GetAudited() {
			c.Peer, c.Node = q.RemoteAddr, s.d.Node
		}
		if i < len(steps)-1 {
			c.Key = fmt.Sprintf("\t%x", sha256.Sum256([]byte(key+"\t"+c.GetRequest().GetFirst().GetDevice())))
		}
		earlier, _ := q.v.KeyedOutcome(c.Client, c.Key)
		c.AskedMs = earlier.GetAskedMs()
		if o, p = s.run(ctx, c, q.secret); o.GetResult() != fsmpb.OutcomeResult_DONE || !bytes.Equal(o.Fingerprint, sum) {
			break
		}
	}
	return o, p
}

// readControl returns a request's idempotency key, or a new one, and its body.
func readControl(q *request) (key string, body []byte, p *problem) {
	if _, p := q.query(); p != nil {
		return "", nil, p
	}
	key = "\t" + rand.Text() // no header value starts like this
	if keys := q.Header.Values("Idempotency-Key"); len(keys) > 0 {
		key = strings.TrimSuffix(strings.TrimPrefix(keys[0], `"`), `"`)
		if len(keys) > 1 || key == "" || len(key) > maxKey || strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r > '~' }) {
			return "", nil, invalid("the Idempotency-Key header must appear once and have 1 to %d printable ASCII characters", maxKey)
		}
	}
	body, err := io.ReadAll(io.LimitReader(q.Body, maxBody+1))
	switch {
	case len(body) > maxBody:
		return "", nil, fail(http.StatusRequestEntityTooLarge, "body_too_large", "the request body exceeds the limit of %d bytes", maxBody)
	case err != nil:
		return "", nil, invalid("the request body is incomplete")
	case len(bytes.TrimSpace(body)) == 0:
		body = []byte("{}")
	}
	return key, body, nil
}

// fingerprint identifies a request, whatever the spacing and the order of its JSON. It omits digits, because
// a reader of the Raft log could find a PIN by trying them all.
func fingerprint(q *request, body []byte) []byte {
	var value any
	if q.Pattern == digitsPath {
		body = encode(dnInBody(body))
	} else if json.Unmarshal(body, &value) == nil {
		body = encode(value)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %s", q.sw, q.Method, q.URL.Path, body))
	return sum[:16]
}

// awaitCall advances a request's view until ready is true, if its call may be about to appear: this
// node may be behind, and a response may precede the call's first event.
func (s *Server) awaitCall(q *request, id uint64, ready func() bool) {
	ctx, cancel := context.WithTimeout(q.Context(), callWait)
	defer cancel()
	_, _ = replica.WaitFor(ctx, s.d.Replica, func(v *fsm.State) bool {
		q.v = v
		_, live := v.Call(id)
		return id <= v.Counters().Call && !live || ready()
	})
}

// allow checks a command against the client's DNs, destinations and groups.
func (q *request) allow(c *fsmpb.KeyedRequest, traits auth.Traits) *problem {
	refusal := q.client.May(q.v, q.sw, auth.MayControl, auth.Object{Call: c.GetSetCallData().GetConnection().GetCall()})
	if r := c.GetRequest(); r != nil {
		refusal = q.client.MayRequest(q.v, q.sw, traits, r)
	}
	switch {
	case refusal == nil:
		return nil
	case refusal.Text == "":
		return noCall(q.PathValue("id"))
	}
	return forbidden("%s", refusal.Text)
}

// run proposes a command and returns its outcome, or nil if this node has not learnt it in time.
func (s *Server) run(ctx context.Context, c *fsmpb.KeyedRequest, secret []byte) (*fsmpb.KeyedOutcome, *problem) {
	for began := time.Now(); ; {
		c.AskedMs = max(s.d.Replica.NowMS(), c.AskedMs+1)
		result, err := s.d.Log.ProposeWithSecret(ctx, &fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: c}}, secret)
		if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
			return nil, unavailable("%s", refusal.Text)
		} else if err != nil {
			return nil, nil
		}
		o := s.awaitOutcome(ctx, c.Client, c.Key, result.ID)
		if !fsm.Retryable(o) || time.Since(began) > linkWait {
			return o, nil
		}
		select {
		case <-time.After(linkRetry):
		case <-ctx.Done():
			return o, nil
		}
	}
}

// awaitOutcome waits for the outcome of the attempt with a number, or of a later one.
func (s *Server) awaitOutcome(ctx context.Context, client, key string, number uint64) (o *fsmpb.KeyedOutcome) {
	_, err := replica.WaitFor(ctx, s.d.Replica, func(v *fsm.State) bool {
		o, _ = v.KeyedOutcome(client, key)
		_, pending := v.Intent(o.GetIntent())
		return o.GetNumber() >= number && !pending
	})
	if err != nil {
		return nil
	}
	return o
}

func (s *Server) responseTo(o *fsmpb.KeyedOutcome) (any, *problem) {
	var p *problem
	switch {
	case o == nil:
		return nil, fail(http.StatusGatewayTimeout, "outcome_pending", "the outcome is not known on this node yet: repeat the request with the same Idempotency-Key, on any node")
	case o.Result == fsmpb.OutcomeResult_DONE:
		v := s.d.Replica.View()
		return done{"done", appevent.CallID(v.PublicCallID(v.RecordID(o.Call)))}, nil
	case fsm.Retryable(o):
		p = unavailable("the request was not executed (%s): repeat it", cmp.Or(o.Reason, o.Value))
	case o.Value == fsm.RefusedOnTrial && s.d.Replica.View().OnTrial(s.o.Switch):
		p = fail(http.StatusConflict, "rejected", "the request was rejected: the switch is on trial, until linkctl trial end")
	case o.Result == fsmpb.OutcomeResult_NOT_DONE, o.Result == fsmpb.OutcomeResult_REFUSED:
		p = fail(http.StatusConflict, "rejected", "the request was rejected: %s", cmp.Or(o.Reason, o.Value+level18Remedy(s.d.Replica.View().Level(), o.Value)))
	default:
		return nil, fail(http.StatusGatewayTimeout, "outcome_unknown", "the switch may or may not have executed the request: check the call before you send a new one")
	}
	p.CSTAError = o.Category + "/" + o.Value
	return nil, p
}
