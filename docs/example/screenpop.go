//go:build ignore

// A screen pop: it prints the CRM link of each call that rings at a DN, and follows the cluster
// through failovers. The token, if the listener needs one, is in HOLDLINE_TOKEN.
//
//	go run docs/example/screenpop.go 1001 http://10.0.0.1:8480 http://10.0.0.2:8480 http://10.0.0.3:8480
package main

import (
	"context"
	"fmt"
	"log"
	"net/url"
	"os"

	"github.com/holdline/holdline/transport/appclient"
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: screenpop DN URL...")
	}
	dn := os.Args[1]
	client, err := appclient.New(appclient.Config{
		URLs:      os.Args[2:],
		TokenFunc: func(context.Context) (string, error) { return os.Getenv("HOLDLINE_TOKEN"), nil },
		OnError:   func(err error) { log.Print(err) },
	})
	if err != nil {
		log.Fatal(err)
	}
	for e, err := range client.Events(context.Background(), appclient.Subscription{DNs: []string{dn}}) {
		if err != nil {
			log.Fatal(err)
		}
		if e.Type == appclient.EventCallRinging && e.Device == dn {
			fmt.Printf("call %s: https://crm.example/search?phone=%s\n", e.Call.ID, url.QueryEscape(e.Call.Calling))
		}
	}
}
