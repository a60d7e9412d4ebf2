//go:build ignore

// A screen pop: it prints the CRM link of each call that rings at a DN, and follows the cluster
// through failovers. The token, if the listener needs one, is in HOLDLINE_TOKEN.
//
//	go run screenpop.go 1001 http://10.0.0.1:8480 http://10.0.0.2:8480 http://10.0.0.3:8480
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

func main() {
	dn, nodes, cursor := os.Args[1], os.Args[2:], ""
	for i := 0; ; i++ {
		req, _ := http.NewRequest("GET", nodes[i%len(nodes)]+"/v1/events?dn="+url.QueryEscape(dn), nil)
		req.Header.Set("Last-Event-ID", cursor)
		if token := os.Getenv("HOLDLINE_TOKEN"); token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		if res, err := http.DefaultClient.Do(req); err == nil {
			silent := time.AfterFunc(30*time.Second, func() { res.Body.Close() }) // a node sends heartbeats
			for lines := bufio.NewScanner(res.Body); lines.Scan(); silent.Reset(30 * time.Second) {
				var e struct {
					ID, Type, Device string
					Call             struct{ ID, Calling string }
				}
				if res.StatusCode != http.StatusOK {
					fmt.Fprintln(os.Stderr, lines.Text())
				} else if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok && json.Unmarshal([]byte(data), &e) == nil {
					if cursor = e.ID; e.Type == "call.ringing" && e.Device == dn {
						fmt.Printf("call %s: https://crm.example/search?phone=%s\n", e.Call.ID, url.QueryEscape(e.Call.Calling))
					}
				}
			}
			res.Body.Close()
		}
		time.Sleep(500 * time.Millisecond)
	}
}
