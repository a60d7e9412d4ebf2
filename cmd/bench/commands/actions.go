package commands

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/process"
)

// action is the measured part of a path.
type action struct {
	line string // the command or request
	run  func(context.Context, *site) (outcome, error)
}

// outcome is what an action has cost outside the node, and what it has returned.
type outcome struct {
	linkctl time.Duration
	output  []byte
}

// exitDegraded is linkctl's exit status for a cluster with a problem, such as having only one node.
const exitDegraded = 5

// linkctl runs a command, which must exit with 0 or one of some statuses.
func linkctl(arguments string, exits ...int) action {
	return action{"linkctl " + arguments, func(ctx context.Context, s *site) (outcome, error) {
		args := append([]string{"--endpoints", s.node.API, "--timeout", "10m"}, strings.Fields(s.expand(arguments))...)
		var stdout, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, s.Linkctl, args...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = s.Dir, &stdout, &stderr
		if err := cmd.Run(); err != nil && !slices.Contains(exits, cmd.ProcessState.ExitCode()) {
			return outcome{}, fmt.Errorf("linkctl %s: %w: %.300s", arguments, err, &stderr)
		}
		return outcome{cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), stdout.Bytes()}, nil
	}}
}

func get(target string) action { return request(http.MethodGet, target, "") }

// control is a request that the call's state or the switch may reject.
func control(method, target, body string) action {
	return request(method, target, body, http.StatusConflict, http.StatusUnprocessableEntity, http.StatusNotImplemented)
}

// request calls the JSON API, which must respond with 200 or one of some statuses.
func request(method, target, body string, statuses ...int) action {
	return action{method + " " + target, func(ctx context.Context, s *site) (outcome, error) {
		r, err := http.NewRequestWithContext(ctx, method, "http://"+s.node.Any+s.expand(target), strings.NewReader(s.expand(body)))
		if err != nil {
			return outcome{}, err
		}
		r.Header.Set("Authorization", "Bearer "+s.token)
		r.Header.Set("Idempotency-Key", s.expand("{name}"))
		return send(r, statuses)
	}}
}

var metrics = action{"GET /metrics", func(ctx context.Context, s *site) (outcome, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.node.HTTP+"/metrics", nil)
	if err != nil {
		return outcome{}, err
	}
	return send(r, nil)
}}

func send(r *http.Request, statuses []int) (o outcome, err error) {
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return o, err
	}
	defer response.Body.Close()
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		o.output, err = firstEvent(response.Body)
	} else {
		o.output, err = io.ReadAll(response.Body)
	}
	if err == nil && response.StatusCode != http.StatusOK && !slices.Contains(statuses, response.StatusCode) {
		err = fmt.Errorf("%s %s: %s: %.300s", r.Method, r.URL.Path, response.Status, o.output)
	}
	return o, err
}

func firstEvent(stream io.Reader) ([]byte, error) {
	for lines := bufio.NewReader(stream); ; {
		if line, err := lines.ReadBytes('\n'); err != nil || bytes.HasPrefix(line, []byte("data:")) {
			return line, err
		}
	}
}

var idle = action{"a second without requests", func(ctx context.Context, _ *site) (outcome, error) {
	return outcome{}, sleep(ctx, time.Second)
}}

// stopLimit is how long a node may take to exit.
const stopLimit = time.Minute

// restart counts the new process until it is ready.
var restart = action{"linkd run, until it is ready", func(ctx context.Context, s *site) (outcome, error) {
	process.Stop(ctx, stopLimit, s.node.Process)
	s.counted = 0
	if err := s.node.Start(); err != nil {
		return outcome{}, err
	}
	s.stillStarting = true
	return outcome{}, s.cluster.Ready(ctx, s.node)
}}

// settle counts the rest of a start, which resyncs every device.
var settle = action{"the rest of the start", func(ctx context.Context, s *site) (outcome, error) {
	return outcome{}, s.centre.Settle(ctx)
}}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
