//go:build ignore

// A screen pop: it prints the CRM link of each call that rings at a DN, and follows the cluster
// through failovers. The token, if the listener needs one, is in HOLDLINE_TOKEN.
//
//	go run screenpop.go 1001 http://10.0.0.1:8480 http://10.0.0.2:8480 http://10.0.0.3:8480
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// A node sends a heartbeat every second. A dead host closes no connection, so only silence reveals it.
const maxSilence = 2500 * time.Millisecond

var client = http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{Timeout: time.Second}).DialContext}}

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: screenpop DN URL...")
	}
	pop := screenPop{dn: os.Args[1]}
	for {
		pause := time.After(time.Second) // at most one round of attempts per second
		for _, node := range os.Args[2:] {
			err := pop.follow(node)
			log.Printf("%s: %v", node, err)
		}
		<-pause
	}
}

type screenPop struct {
	dn     string
	cursor string // the ID of the last event, after which any node resumes
}

// follow reads a node's event stream until it fails.
func (p *screenPop) follow(node string) error {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	silence := time.AfterFunc(maxSilence, func() { cancel(errors.New("no heartbeat")) })
	defer silence.Stop()

	req, err := http.NewRequestWithContext(ctx, "GET", node+"/v1/events?dn="+url.QueryEscape(p.dn), nil)
	if err != nil {
		return err
	}
	req.Header.Set("Last-Event-ID", p.cursor)
	if token := os.Getenv("HOLDLINE_TOKEN"); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		problem, _ := io.ReadAll(res.Body)
		return fmt.Errorf("%s: %s", res.Status, problem)
	}

	lines, id := bufio.NewReader(res.Body), ""
	for {
		silence.Reset(maxSilence)
		line, err := lines.ReadString('\n')
		if err != nil {
			return err
		}
		field, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch field {
		case "id":
			id = value
		case "data":
			p.show(value)
			p.cursor = id
		}
	}
}

func (p *screenPop) show(data string) {
	var e struct {
		Type, Device string
		Call         struct{ ID, Calling string }
	}
	err := json.Unmarshal([]byte(data), &e)
	if err != nil {
		log.Printf("skipping an event: %v", err)
	} else if e.Type == "call.ringing" && e.Device == p.dn {
		fmt.Printf("call %s: https://crm.example/search?phone=%s\n", e.Call.ID, url.QueryEscape(e.Call.Calling))
	}
}
