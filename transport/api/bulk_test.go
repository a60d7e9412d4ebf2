package api_test

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// crashing drops the request, as a node does that exits while it reads a file.
type crashing struct{ node }

func (c *crashing) Apply(context.Context, *connect.Request[apipb.ApplyRequest]) (*connect.Response[apipb.ApplyResponse], error) {
	c.count()
	panic(http.ErrAbortHandler)
}

func TestAFileReachesOneNodeOnly(t *testing.T) {
	var first, second crashing
	a, _ := serve(t, &first, api.ServerConfig{})
	b, _ := serve(t, &second, api.ServerConfig{})
	c := client(t, api.ClientConfig{Endpoints: []string{loopback.Address(t), a, b}})
	_, err := c.Apply(t.Context(), &apipb.ApplyRequest{DryRun: true})
	if !errors.Is(err, api.ErrFailed) || first.times() != 1 || second.times() != 0 {
		t.Errorf("%v after %d and %d requests", err, first.times(), second.times())
	}
	for _, text := range []string{"\xfc", strings.Repeat("#", 17<<20)} {
		if _, err := c.Apply(t.Context(), &apipb.ApplyRequest{Text: text}); !errors.Is(err, api.ErrInvalid) {
			t.Errorf("%.10q: %v", text, err)
		}
	}
}

func TestPrintedTokenIsABearerToken(t *testing.T) {
	shown := make(chan []byte, 1)
	addr, _ := serve(t, &node{}, api.ServerConfig{Admit: func(_ context.Context, q api.Question) (context.Context, error) {
		shown <- q.Token
		return nil, errors.New("enough")
	}})
	token := api.NewToken([]byte("sixteen bytes..."))
	for _, header := range []string{"Bearer " + token.String(), "bearer " + token.String(), "Bearer " + base64.RawURLEncoding.EncodeToString(token.Secret)} {
		q, _ := http.NewRequest(http.MethodPost, "http://"+addr+"/holdline.api.v1.Operator/Status", strings.NewReader("{}"))
		q.Header.Set("Authorization", header)
		q.Close = true
		r, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		r.Body.Close()
		if got := <-shown; string(got) != string(token.Secret) {
			t.Errorf("%.16s...: the node sees another secret", header)
		}
	}
}

func TestOverlongListIsRejectedUndecoded(t *testing.T) {
	addr, _ := serve(t, &node{}, api.ServerConfig{})
	for kind, body := range map[string]string{
		"proto": strings.Repeat("\x12\x00", api.MaxDevices+1),
		"json":  `{"devices":[` + strings.Repeat("{},", api.MaxDevices) + `{}]}`,
	} {
		q, _ := http.NewRequest(http.MethodPost, "http://"+addr+"/holdline.api.v1.Operator/PutDevices", strings.NewReader(body))
		q.Header.Set("Content-Type", "application/"+kind)
		q.Close = true
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r, err := http.DefaultClient.Do(q)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(r.Body)
		r.Body.Close()
		runtime.ReadMemStats(&after)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 50 || !strings.Contains(string(text), "500001 DNs, and the limit is 500000") {
			t.Errorf("%s: %s after %d MiB", kind, text, used)
		}
	}
}
