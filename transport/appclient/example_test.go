package appclient_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"

	"github.com/holdline/holdline/transport/appclient"
)

func ExampleClient_Events() {
	node := startNode() // in production, list each node's URL
	defer node.Close()
	client, err := appclient.New(appclient.Config{URLs: []string{node.URL}, Token: "holdline_..."})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	for e, err := range client.Events(context.Background(), appclient.Subscription{DNs: []string{"1001"}}) {
		if err != nil {
			log.Fatal(err)
		}
		switch e.Type {
		case appclient.EventReset:
			fmt.Println(len(e.State.Calls), "live calls at", e.Reason)
		case appclient.EventCallRinging:
			fmt.Println(e.Call.Calling, "rings at", e.Device)
		case appclient.EventCallEnded:
			fmt.Println(e.Call.Calling, e.Call.Outcome)
			return
		}
	}
	// Output:
	// 0 live calls at start
	// +14155550123 rings at 1001
	// +14155550123 abandoned
}

func ExampleClient_Get() {
	node := startNode()
	defer node.Close()
	client, err := appclient.New(appclient.Config{URLs: []string{node.URL}, Token: "holdline_..."})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	var list struct{ Agents []appclient.Agent }
	if err := client.Get(context.Background(), "/v1/agents", &list); err != nil {
		log.Fatal(err)
	}
	for _, a := range list.Agents {
		fmt.Println(a.ID, "at", a.DN, "is", a.State)
	}
	// Output: ada at 1001 is ready
}

func ExampleClient_Do() {
	node := startNode()
	defer node.Close()
	client, err := appclient.New(appclient.Config{URLs: []string{node.URL}, Token: "holdline_..."})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	var made struct{ Call string }
	err = client.Do(context.Background(), appclient.Request{
		Path: "/v1/calls",
		Body: map[string]any{"dn": "1001", "to": "5550100"},
		Key:  "callback-of-ticket-42", // the customer is called once, even if this program restarts
	}, &made)
	switch {
	case errors.Is(err, appclient.ErrOutcomeUnknown):
		fmt.Println("the phone may be ringing:", err)
	case err != nil:
		fmt.Println("no call was made:", err)
	default:
		fmt.Println("made call", made.Call)
	}
	// Output: made call 1798576630066001
}

// startNode stands in for a node. To run the examples on a cluster, start linkd dev and use http://localhost:7707.
func startNode() *httptest.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/events", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		for i, data := range []string{
			`{"type": "reset", "reason": "start", "state": {"calls": []}}`,
			`{"type": "call.ringing", "device": "1001", "call": {"calling": "+14155550123"}}`,
			`{"type": "call.ended", "call": {"calling": "+14155550123", "outcome": "abandoned"}}`,
		} {
			fmt.Fprintf(w, "id: x-%d\ndata: %s\n\n", i, data)
		}
	})
	mux.HandleFunc("GET /v1/agents", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"agents": [{"dn": "1001", "agent": "ada", "state": "ready"}]}`)
	})
	mux.HandleFunc("POST /v1/calls", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"result": "done", "call": "1798576630066001"}`)
	})
	return httptest.NewServer(mux)
}
