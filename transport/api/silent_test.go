package api_test

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// silentNode accepts connections, and never responds.
type silentNode struct{}

func (silentNode) DialContext(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, far) }()
	return near, nil
}

func TestErrorForASilentNodeDoesNotSuggestTLS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := client(t, api.ClientConfig{Endpoints: []string{"127.0.0.1:7401"}, Dialer: silentNode{}, Timeout: time.Minute})
		_, err := c.Status(t.Context(), new(apipb.StatusRequest))
		if err == nil || !strings.Contains(err.Error(), "stopped responding") || strings.Contains(err.Error(), "TLS") {
			t.Errorf("the error is %v", err)
		}
	})
}
