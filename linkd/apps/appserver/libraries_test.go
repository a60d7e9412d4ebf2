package appserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/appclient"
)

// libraryCase is one use of a client library. Its exported fields also go to testdata/library.mjs.
type libraryCase struct {
	URLs        []string
	Call        string // events, get or send
	DNs, Agents []string
	Tokens      []string // the token function's results, of which the last repeats; nil: the token is "fixed"

	nodes fakeNodes
	want  string
}

type fakeNodes = []http.HandlerFunc

func bearerOf(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}

// echoes responds with the request's token, cursor and query.
func echoes(w http.ResponseWriter, r *http.Request) {
	text := strings.Join(strings.Fields(bearerOf(r)+" "+r.Header.Get("Last-Event-ID")+" "+r.URL.Query().Encode()), " ")
	if r.URL.Path == "/v1/events" {
		streamOne(w, "last", text)
		return
	}
	fmt.Fprintf(w, "%q", text)
}

func streamOne(w http.ResponseWriter, kind, text string) {
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, "id: c1\ndata: {\"type\": %q, \"device\": %q}\n\n", kind, text)
}

func rejectsWith(status int, code, cstaError string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"code": %q, "csta_error": %q}`, code, cstaError)
	}
}

// checksToken accepts the token "good", and "expiring" for a stream's first event.
func checksToken(w http.ResponseWriter, r *http.Request) {
	switch token := bearerOf(r); {
	case token == "good":
		echoes(w, r)
	case token == "expiring" && r.Header.Get("Last-Event-ID") == "":
		streamOne(w, "first", token)
	case token == "weak":
		rejectsWith(403, "forbidden", "")(w, r)
	default:
		rejectsWith(401, "unauthorized", "")(w, r)
	}
}

func libraryCases() map[string]libraryCase {
	crashes := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	gone, checking, list := rejectsWith(404, "call_not_found", ""), fakeNodes{checksToken, checksToken}, strings.Fields
	return map[string]libraryCase{
		"two agents":    {Call: "events", Agents: list("41 a,b"), nodes: fakeNodes{echoes}, want: "fixed agent=41&agent=a%2Cb"},
		"two DNs":       {Call: "events", DNs: list("1 +2"), nodes: fakeNodes{echoes}, want: "fixed dn=1&dn=%2B2"},
		"filtered list": {Call: "get", DNs: list("1"), Agents: list("41 42"), nodes: fakeNodes{echoes}, want: "fixed agent=41&agent=42&dn=1"},

		"one node lacks the token":     {Call: "get", nodes: fakeNodes{checksToken, echoes}, want: "fixed"},
		"fixed token is rejected":      {Call: "events", nodes: checking, want: "status 401"},
		"stream's token expires":       {Call: "events", Tokens: list("expiring good"), nodes: checking, want: "expiring, good c1"},
		"stream outlasts rejections":   {Call: "events", Tokens: list("bad weak good"), nodes: checking, want: "good"},
		"stream outlasts its backend":  {Call: "events", Tokens: list("error good"), nodes: checking, want: "good"},
		"invalid subscription":         {Call: "events", Tokens: list("good"), nodes: fakeNodes{rejectsWith(400, "invalid_request", "")}, want: "status 400"},
		"request's token expires":      {Call: "send", Tokens: list("bad good"), nodes: checking, want: "good"},
		"request outlasts its backend": {Call: "send", Tokens: list("bad error good"), nodes: checking, want: "good"},
		"new token is rejected too":    {Call: "send", Tokens: list("bad"), nodes: checking, want: "status 401"},
		"request is forbidden":         {Call: "send", Tokens: list("weak good"), nodes: checking, want: "status 403"},

		"call has ended":               {Call: "send", nodes: fakeNodes{gone}, want: "status 404"},
		"stored outcome after a crash": {Call: "send", nodes: fakeNodes{crashes, rejectsWith(409, "rejected", "operation/generic")}, want: "status 409"},
		"node is unavailable":          {Call: "send", nodes: fakeNodes{rejectsWith(503, "unavailable", ""), gone}, want: "status 404"},
		"no outcome after a crash":     {Call: "send", nodes: fakeNodes{crashes, gone}, want: "unknown KEY"},
		"proxy fails":                  {Call: "send", nodes: fakeNodes{rejectsWith(502, "", ""), gone}, want: "unknown KEY"},
		"switch's response is lost":    {Call: "send", nodes: fakeNodes{rejectsWith(504, "outcome_unknown", "")}, want: "unknown KEY"},
	}
}

func TestLibrariesAgree(t *testing.T) {
	libraries := map[string]func(libraryCase, context.Context) string{"Go": libraryCase.runGo}
	if _, err := exec.LookPath("node"); err == nil {
		libraries["JavaScript"] = libraryCase.runJavaScript
	}
	var cases sync.WaitGroup // they mostly wait, so all run at once
	defer cases.Wait()
	for name, c := range libraryCases() {
		for language, run := range libraries {
			cases.Go(func() { t.Run(language+"/"+name, func(t *testing.T) { c.check(t, run) }) })
		}
	}
}

func (c libraryCase) check(t *testing.T, run func(libraryCase, context.Context) string) {
	var (
		first sync.Once
		used  = make(chan struct{})
		key   string // of the first request
	)
	for i, node := range c.nodes {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if i > 0 { // JavaScript would start on whichever node responds first
				select {
				case <-used:
				case <-r.Context().Done():
					return
				}
			}
			if r.URL.Path == "/v1/nodes" {
				fmt.Fprint(w, `{"node": "n", "listeners": []}`)
				return
			}
			sent := r.Header.Get("Idempotency-Key")
			first.Do(func() {
				key = sent
				close(used)
			})
			if sent != key {
				t.Errorf("the key changed from %q to %q", key, sent)
			}
			node(w, r)
		}))
		defer server.Close()
		c.URLs = append(c.URLs, server.URL)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got := run(c, ctx)
	first.Do(func() { t.Error("no request was sent") })
	if want := strings.Replace(c.want, "KEY", key, 1); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func (c libraryCase) runJavaScript(ctx context.Context) string {
	text, _ := json.Marshal(c) // it has only strings
	out, err := exec.CommandContext(ctx, "node", "testdata/library.mjs", string(text)).CombinedOutput()
	if err != nil {
		return fmt.Sprintf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func (c libraryCase) runGo(ctx context.Context) string {
	result, err := c.callGo(ctx)
	if unknown, ok := errors.AsType[*appclient.OutcomeUnknownError](err); ok {
		return "unknown " + unknown.Key
	}
	if p, ok := errors.AsType[*appclient.Problem](err); ok {
		return fmt.Sprint("status ", p.Status)
	}
	if err != nil {
		return err.Error()
	}
	return result
}

func (c *libraryCase) nextToken(context.Context) (string, error) {
	token := c.Tokens[0]
	if len(c.Tokens) > 1 {
		c.Tokens = c.Tokens[1:]
	}
	if token == "error" {
		return "", errors.New("the backend is down")
	}
	return token, nil
}

func (c *libraryCase) callGo(ctx context.Context) (result string, err error) {
	config := appclient.Config{URLs: c.URLs, Token: "fixed"}
	if c.Tokens != nil {
		config.Token, config.TokenFunc = "", c.nextToken
	}
	client, err := appclient.New(config)
	if err != nil {
		return "", err
	}
	defer client.Close()
	switch c.Call {
	case "get":
		err = client.Get(ctx, "/v1/calls?"+url.Values{"dn": c.DNs, "agent": c.Agents}.Encode(), &result)
		return result, err
	case "send":
		err = client.Do(ctx, appclient.Request{Path: "/v1/calls"}, &result)
		return result, err
	}
	var got []string
	for e, err := range client.Events(ctx, appclient.Subscription{DNs: c.DNs, Agents: c.Agents}) {
		got = append(got, e.Device)
		if err != nil || e.Type == "last" {
			return strings.Join(got, ", "), err
		}
	}
	return "", ctx.Err()
}
