package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/appclient"
	"github.com/holdline/holdline/transport/switchsim"
)

// startScreenPops runs the examples for DN 1900, the one for Node.js only if that is installed. It returns their outputs.
func (r *rig) startScreenPops(t *testing.T, ctx context.Context, token string, urls []string) (outputs []*bufio.Scanner) {
	dir := t.TempDir()
	program, script := filepath.Join(dir, "screenpop.exe"), filepath.Join(dir, "screenpop.mjs")
	if out, err := exec.Command("go", "build", "-o", program, "../../../docs/example/screenpop.go").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	source, err := os.ReadFile("../../../docs/example/screenpop.mjs")
	if err == nil {
		err = os.WriteFile(script, source, 0o600)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "client.mjs"), []byte(r.fetch(t, "", "/v1/client.mjs", nil)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	commands := [][]string{{program, "1900"}}
	if _, err := exec.LookPath("node"); err == nil {
		commands = append(commands, []string{"node", script, "1900"})
	}
	for _, words := range commands {
		c := exec.CommandContext(ctx, words[0], slices.Concat(words[1:], urls)...)
		c.Env, c.Stderr = append(os.Environ(), "HOLDLINE_TOKEN="+token), t.Output()
		out, _ := c.StdoutPipe()
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Wait() })
		outputs = append(outputs, bufio.NewScanner(out))
	}
	for r.connectionsOf(t, "crm") < len(commands) && ctx.Err() == nil {
		time.Sleep(100 * time.Millisecond)
	}
	return outputs
}

func (r *rig) connectionsOf(t *testing.T, client string) (n int) {
	var list struct {
		Clients []struct {
			Name        string
			Connections int
		}
	}
	if err := json.Unmarshal([]byte(r.operate(t, 0, "", "--json", "client", "list")), &list); err != nil {
		t.Fatal(err)
	}
	for _, c := range list.Clients {
		if c.Name == client {
			n += c.Connections
		}
	}
	return n
}

func TestApplicationClientsOutlastACrashAndASilentNode(t *testing.T) {
	r := start(t, nil, drill.SceneOptions{Apps: true, Agents: 1, Timing: "wan"})
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	token := r.operate(t, 0, "holdline_", "client", "add", "--token", "--may", "monitor,control", "crm")
	crashing, silent, remaining := r.followers()[0], r.followers()[1], r.leader
	urls := []string{"http://" + crashing.App, "http://" + silent.App, "http://" + remaining.App}
	pops := r.startScreenPops(t, ctx, token, urls)
	client, err := appclient.New(appclient.Config{URLs: urls, Token: token, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()

	callers := 0
	ring := func() {
		t.Helper()
		callers++
		caller := fmt.Sprint("+1900555010", callers)
		r.do(t, switchsim.Move{Action: "inbound", Device: caller, To: "1900"})
		var id string
		for i, pop := range pops {
			if !pop.Scan() || !strings.HasSuffix(pop.Text(), url.QueryEscape(caller)) {
				t.Fatalf("screen pop %d printed %q for the call from %s", i, pop.Text(), caller)
			}
			id = strings.TrimSuffix(strings.Fields(pop.Text())[1], ":")
		}
		if err := client.Do(ctx, appclient.Request{Path: "/v1/calls/" + id + "/end"}, nil); err != nil {
			t.Fatal(err)
		}
	}
	ring()
	crashing.Kill()
	ring()
	if err := crashing.Start(); err != nil {
		t.Fatal(err)
	}
	if err := crashing.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	if err := silent.Freeze(); err != nil {
		t.Fatal(err)
	}
	ring()
	ring()
}
