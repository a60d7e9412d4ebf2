package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

func TestRun_SpeaksBER(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	out, in := io.Pipe()
	a := app()
	a.Writer, a.ErrWriter = in, io.Discard
	done := make(chan error, 1)
	go func() {
		done <- a.RunContext(ctx, strings.Fields("switchsim --json --encoding ber --framing hipath --ber-login cti:pw --listen 127.0.0.1:0 --control 127.0.0.1:0 --rate 0"))
		in.Close()
	}()
	var at started
	if err := json.NewDecoder(out).Decode(&at); err != nil {
		t.Fatal(err, <-done)
	}
	for password, accepted := range map[string]bool{"pw": true, "wrong": false} {
		conn, err := net.Dial("tcp", at.Links[0])
		if err != nil {
			t.Fatal(err)
		}
		bridge, err := cstaber.Connect(conn, &cstaber.Endpoint{Framing: cstaber.FramingHiPath}, cstaber.AssociateRequest{User: "cti", Password: password})
		if err != nil {
			t.Fatal(err)
		}
		frame, err := csta.ReadFrame(bufio.NewReader(bridge), nil, 0)
		if (err == nil && strings.Contains(string(frame.Body), "<SystemStatus")) != accepted {
			t.Errorf("password %s: %q, %v", password, frame.Body, err)
		}
		conn.Close()
	}
	cancel()
	if err := <-done; err != nil {
		t.Errorf("ended with %v", err)
	}
}
