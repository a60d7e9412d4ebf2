package appclient

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// errStreamLost marks the failure of a stream that a node had accepted.
var errStreamLost = errors.New("stream lost")

// Subscription selects events. Its zero value selects all that the client may see, from now on.
type Subscription struct {
	// DNs and Agents narrow the events to those of these DNs or agent IDs.
	DNs, Agents []string
	// After is the Cursor of the last event that the application has processed, or the cursor of a list.
	After string
}

// Events yields the events of a subscription, each once and in order, until ctx ends or the loop stops.
//
// When its node fails or is silent for 2.5 s, it resumes on the next, and it keeps trying while all are down.
// An event of type [EventReset] comes first unless s.After is set, and whenever events may be missing.
//
// An error is either a rejection by all nodes that respond, which wraps a [Problem], or an event that cannot
// be decoded. If the loop continues, Events tries again or skips that event. With Config.TokenFunc, a
// rejection of the token or its rights goes only to Config.OnError: Events gets another token, and tries
// again after 1 to 10 s.
func (c *Client) Events(ctx context.Context, s Subscription) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		m, err := c.newMessage(http.MethodGet, "/v1/events?"+url.Values{"dn": s.DNs, "agent": s.Agents}.Encode())
		if err == nil && !isPrintable(s.After) {
			err = fmt.Errorf("%q is no cursor", s.After)
		}
		if err != nil {
			yield(Event{}, err)
			return
		}
		r := &reader{client: c, message: m, cursor: s.After, yield: yield}
		r.run(ctx)
	}
}

// reader is one loop over Events.
type reader struct {
	client  *Client
	message *message
	cursor  string // of the last event that was yielded
	yield   func(Event, error) bool
}

func (r *reader) run(ctx context.Context) {
	backoff := roundTime
	for ctx.Err() == nil {
		began := time.Now()
		err := r.client.round(ctx, r.message, func(node string) error { return r.follow(ctx, node) })
		if err == nil || ctx.Err() != nil {
			return
		}
		failures, allFailed := errors.AsType[roundError](err)
		if r.needsToken(failures) {
			r.client.tokens.discard(r.message.token)
			sleepUntil(ctx, began.Add(backoff))
			backoff = min(2*backoff, maxPause)
			continue
		}
		backoff = roundTime
		rejected := !allFailed || failures.isRejection()
		if rejected && !r.yield(Event{}, err) {
			return
		}
		sleepUntil(ctx, began.Add(failures.pause()))
	}
}

// needsToken reports whether a round has failed for want of a token that Config.TokenFunc may yet supply.
func (r *reader) needsToken(failures roundError) bool {
	refused := failures.isRejection() && failures.hasStatus(http.StatusUnauthorized, http.StatusForbidden)
	return refused && r.client.tokens.renews() || errors.Is(failures, errNoToken)
}

// follow reads one node's stream until that fails. It returns nil if the loop has stopped.
func (r *reader) follow(ctx context.Context, node string) error {
	if r.cursor != "" {
		r.message.header.Set("Last-Event-ID", r.cursor)
	}
	x := newExchange(ctx, maxSilence)
	defer x.close()
	if err := x.send(r.client.transport, node, r.message); err != nil {
		return err
	}
	if !strings.HasPrefix(x.response.Header.Get("Content-Type"), "text/event-stream") {
		return &Problem{Status: http.StatusOK, Detail: "the response is no event stream"}
	}
	lines := bufio.NewScanner(x)
	lines.Buffer(nil, maxMessage)
	for {
		id, data, err := nextFrame(lines)
		if err != nil {
			return fmt.Errorf("%w: %w", errStreamLost, err)
		}
		r.cursor = cmp.Or(id, r.cursor)
		if ctx.Err() != nil || !r.yield(decodeEvent(r.cursor, data)) {
			return nil
		}
	}
}

// nextFrame returns the next server-sent event. Only its empty line shows that it has arrived whole. A node
// sends an event's data on one line.
func nextFrame(lines *bufio.Scanner) (id string, data []byte, err error) {
	for lines.Scan() {
		if len(lines.Bytes()) == 0 && data != nil {
			return id, data, nil
		}
		field, value, _ := bytes.Cut(lines.Bytes(), []byte(":"))
		switch string(field) {
		case "id":
			id = string(bytes.TrimSpace(value))
		case "data":
			data = bytes.Clone(value)
		}
	}
	return "", nil, cmp.Or(lines.Err(), io.EOF)
}

func decodeEvent(cursor string, data []byte) (Event, error) {
	e := Event{Cursor: cursor}
	if err := json.Unmarshal(data, &e); err != nil {
		return Event{Cursor: cursor}, fmt.Errorf("decode event %s: %w", cursor, err)
	}
	return e, nil
}
