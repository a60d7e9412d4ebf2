package demo

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/apps/agentpage"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/appclient"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/holdline/holdline/transport/switchsim"
)

const (
	agentTabs = 20
	agentDN   = "1902"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startWithHTTPS starts a cluster, and returns its HTTPS listeners and the client of a CRM's backend.
func startWithHTTPS(t *testing.T) (s *drill.Scene, urls []string, backend *appclient.Client) {
	const crm = "client \"crm\" {\ntokens = [\"crm\"]\nmay = [\"monitor\", \"control\", \"delegate\"]\n}\n"
	s, err := drill.NewScene(drill.SceneOptions{Linkd: program(t), Dir: t.TempDir(), Agents: 10, Apps: true, Serve: "any", Timing: "wan", Extra: crm})
	must(t, err)
	t.Cleanup(s.Close)
	cert, key := fixture.Certificate(t, "127.0.0.1")
	var plain []string
	for _, n := range s.Cluster.Nodes {
		address := loopback.Address(t)
		file, err := os.ReadFile(n.Config)
		must(t, err)
		file = fmt.Appendf(file, "app_listener \"pages\" {\naddress = %q\nswitch = \"pbx\"\ntls {\ncert = %q\nkey = %q\n}\n}\n", address, cert, key)
		must(t, os.WriteFile(n.Config, file, 0o600))
		urls, plain = append(urls, "https://"+address), append(plain, "http://"+n.App)
	}
	must(t, s.Start(t.Context()))
	token, err := s.Cluster.Operators()["n1"].CreateToken(t.Context(), connect.NewRequest(&apipb.CreateTokenRequest{Name: "crm", Role: "application", Days: 1}))
	must(t, err)
	backend, err = appclient.New(appclient.Config{URLs: plain, Token: token.Msg.Token})
	must(t, err)
	t.Cleanup(backend.Close)
	return s, urls, backend
}

// serveCRM serves a copy of the agent's page, made as the guide describes, in frames that share connections as tabs
// do. Each frame notes its events and counts its tokens.
func serveCRM(t *testing.T, urls []string, backend *appclient.Client) string {
	changes := strings.NewReplacer(
		`name="holdline-nodes" content=""`, fmt.Sprintf(`name="holdline-nodes" content=%q`, strings.Join(urls, " ")),
		"../v1/client.mjs", urls[0]+"/v1/client.mjs",
		"const reactionMS", "window.seen = []; window.tokens = 0; const reactionMS",
		"return response.json()", "tokens++; return response.json()",
		"    apply(event);", "window.client = client; seen.push(event.cursor); apply(event);",
	)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /agent/", func(w http.ResponseWriter, r *http.Request) {
		original := httptest.NewRecorder()
		agentpage.Handler().ServeHTTP(original, r)
		w.Header().Set("Content-Type", original.Header().Get("Content-Type"))
		fmt.Fprint(w, changes.Replace(original.Body.String()))
	})
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, strings.Repeat(`<iframe></iframe>`, agentTabs))
	})
	mux.HandleFunc("POST /agent/phone-token", func(w http.ResponseWriter, r *http.Request) {
		var result json.RawMessage
		err := backend.Do(r.Context(), appclient.Request{Path: "/v1/tokens", Body: map[string]any{"dn": agentDN, "expires_in": 15}}, &result)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
		}
		fmt.Fprintf(w, "%s", result)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func inEveryTab(condition string) string {
	return fmt.Sprintf("Array.from(frames).filter(tab => %s).length == %d", condition, agentTabs)
}

func TestPage_AgentsTabsReceiveEveryEventOnce(t *testing.T) {
	s, urls, backend := startWithHTTPS(t)
	crm, b := serveCRM(t, urls, backend), openBrowser(t)
	b.open(crm)
	b.until(inEveryTab("true"))
	for i := range agentTabs { // in turn, so that each finds the connection that the others have left
		b.eval(fmt.Sprintf(`frames[%d].location = "/agent/"`, i))
		b.until(fmt.Sprintf("frames[%d].seen?.length == 1", i))
	}
	calls := 0
	answerCall := func() time.Duration {
		const button = `frames[0].document.getElementById("answer")`
		calls++
		_, err := s.Switch.Do(switchsim.Move{Action: "inbound", Device: caller(calls), To: agentDN})
		must(t, err)
		b.until(inEveryTab(fmt.Sprintf("tab.document.body.innerText.includes(%q)", caller(calls))))
		clicked := time.Now()
		b.eval(button + ".click()")
		b.until(button + ".hidden")
		took := time.Since(clicked)
		_, err = s.Switch.Do(switchsim.Move{Action: "clear", Device: caller(calls)})
		must(t, err)
		return took
	}
	renew := func() {
		b.eval("Array.from(frames).forEach(tab => tab.tokens = 0)")
		b.until(inEveryTab("tab.tokens > 0"))
		answerCall()
	}
	nodeInUse := func() *drill.Process {
		id := b.eval("frames[0].client.node")
		return s.Cluster.Nodes[max(0, slices.IndexFunc(s.Cluster.Nodes, func(n *drill.Process) bool { return n.ID == id }))]
	}
	t.Logf("with %d tabs, an answer takes %s", agentTabs, answerCall())
	renew()
	crashed := nodeInUse()
	crashed.Kill()
	answerCall()
	must(t, crashed.Start())
	must(t, crashed.WaitReady(t.Context()))
	renew()
	silent := nodeInUse()
	must(t, silent.Freeze())
	answerCall()
	renew()
	must(t, silent.Thaw())

	var want []string
	for e, err := range backend.Events(t.Context(), appclient.Subscription{DNs: []string{agentDN}, After: b.eval("frames[0].seen[0]")}) {
		must(t, err)
		if e.Type != appclient.EventCursor {
			want = append(want, e.Cursor)
		}
		if e.Type == appclient.EventCallEnded && e.Call.Calling == caller(calls) {
			break
		}
	}
	b.until(inEveryTab(fmt.Sprintf("tab.seen.slice(1).join() == %q", strings.Join(want, ","))))
	t.Logf("each tab has the %d events of %d calls", len(want), calls)
}
