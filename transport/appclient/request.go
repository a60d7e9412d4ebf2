package appclient

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// cursorHeader has a response's place in the journal. A node that receives it back returns no older state.
const cursorHeader = "Holdline-Cursor"

// maxPatience bounds the wait for a response, which doubles with each round so that a slow one arrives.
const maxPatience = 8 * maxSilence

// Request is a call control request, or another one that changes something.
type Request struct {
	Method string // empty means POST
	Path   string // such as /v1/calls/1798576630066001/answer
	Body   any    // is encoded as JSON; nil sends none
	// Key is the idempotency key, of up to 255 printable ASCII characters. If it is empty, Do makes a new
	// one. Set it to repeat a request safely in a later call of Do, even from another process.
	Key string
}

// Get decodes the JSON response for a path, such as /v1/calls?dn=1001, into result. It tries the nodes until
// one responds, or until ctx or Config.Timeout ends. A node that lags returns no older state than the
// previous Get has returned. A rejection wraps a [Problem].
func (c *Client) Get(ctx context.Context, path string, result any) error {
	m, err := c.newMessage(http.MethodGet, path)
	if err != nil {
		return err
	}
	if seen := c.seen.Load(); seen != nil {
		m.header.Set(cursorHeader, *seen)
	}
	t := &transaction{client: c, message: m}
	if err := t.run(ctx); err != nil {
		return err
	}
	if t.cursor != "" {
		c.seen.Store(&t.cursor)
	}
	return t.decode(result)
}

// Do sends a request, and decodes the JSON response into result unless that is nil. It repeats the request
// on the other nodes with the same idempotency key, so the switch executes it at most once, until it has an
// outcome or until ctx or Config.Timeout ends.
//
// If the error is [ErrOutcomeUnknown], the request may have been executed. After any other error, this call
// of Do has executed nothing, except that ending a conference may have cleared some of its parties. A
// rejection wraps a [Problem].
func (c *Client) Do(ctx context.Context, r Request, result any) error {
	m, err := c.newMessage(cmp.Or(r.Method, http.MethodPost), r.Path)
	if err != nil {
		return err
	}
	if !isPrintable(r.Key) {
		return errors.New("the idempotency key has characters that are not printable ASCII")
	}
	key := cmp.Or(r.Key, rand.Text())
	m.header.Set("Idempotency-Key", key)
	if r.Body != nil {
		m.header.Set("Content-Type", "application/json")
		m.body, err = json.Marshal(r.Body)
		if err != nil {
			return fmt.Errorf("encode the request: %w", err)
		}
	}
	t := &transaction{client: c, message: m}
	err = t.run(ctx)
	if err == nil {
		err = t.decode(result)
		t.inDoubt = err != nil // the caller must not take the request for failed
	}
	if t.inDoubt {
		return &OutcomeUnknownError{Key: key, Err: err}
	}
	return err
}

// transaction is a request with all its attempts.
type transaction struct {
	client  *Client
	message *message

	inDoubt bool   // an attempt may have been executed, and no later one has returned the outcome
	body    []byte // of the successful response
	cursor  string // its cursorHeader
}

// run makes rounds of attempts until one succeeds, the request is rejected, or the time is over.
func (t *transaction) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, t.client.config.Timeout)
	defer cancel()
	var last roundError
	mayRenew := t.client.tokens.renews()
	for patience := maxSilence; ctx.Err() == nil; patience = min(2*patience, maxPatience) {
		began := time.Now()
		err := t.client.round(ctx, t.message, func(node string) error { return t.attempt(ctx, node, patience) })
		failures, allFailed := errors.AsType[roundError](err)
		if mayRenew && failures.hasStatus(http.StatusUnauthorized) {
			mayRenew, last = false, failures
			continue
		}
		if !allFailed || ctx.Err() == nil && failures.isRejection() {
			return err
		}
		if len(failures) > 0 {
			last = failures
		}
		awaitNextRound(ctx, began.Add(failures.pause()))
	}
	if last == nil {
		return ctx.Err()
	}
	return fmt.Errorf("%w: %w", ctx.Err(), last)
}

// awaitNextRound waits until a round is due, or until ctx ends if the round would have no time left.
// Such a round could only turn a known failure into an unknown outcome.
func awaitNextRound(ctx context.Context, due time.Time) {
	if deadline, limited := ctx.Deadline(); limited && !due.Before(deadline) {
		<-ctx.Done()
		return
	}
	sleepUntil(ctx, due)
}

func (t *transaction) attempt(ctx context.Context, node string, patience time.Duration) error {
	x := newExchange(ctx, patience)
	defer x.close()
	err := x.send(t.client.transport, node, t.message)
	if err == nil {
		err = t.readResponse(x)
	}
	t.inDoubt = inDoubtAfter(t.inDoubt || x.connections.Load() > 1, x.connections.Load() > 0, err)
	return err
}

func (t *transaction) readResponse(x *exchange) (err error) {
	t.cursor = x.response.Header.Get(cursorHeader)
	t.body, err = io.ReadAll(io.LimitReader(x, maxMessage))
	if err == nil && !json.Valid(t.body) {
		return &Problem{Status: http.StatusOK, Detail: "the response is not JSON"}
	}
	return err
}

// inDoubtAfter reports whether a request may have been executed without the client's knowledge, after an
// attempt that ended with err. Only an outcome that the cluster has stored under the key removes a doubt. Any
// other rejection says nothing of an earlier attempt, which a frozen node may still hold.
func inDoubtAfter(before, connected bool, err error) bool {
	p, responded := errors.AsType[*Problem](err)
	switch {
	case err == nil:
		return false
	case !responded:
		return before || connected
	case p.Code == codeOutcomeUnknown, p.Code == codeOutcomePending:
		return true
	case p.Code == "" && p.Status >= http.StatusInternalServerError: // a proxy may have passed it on
		return true
	case p.CSTAError != "" && !p.isTemporary():
		return false
	}
	return before
}

func (t *transaction) decode(result any) error {
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(t.body, result); err != nil {
		return fmt.Errorf("decode the response: %w", err)
	}
	return nil
}
