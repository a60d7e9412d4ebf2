package sites

import (
	"bufio"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"
)

// maxSilence is the time after which the manual has an application leave a node.
const maxSilence = 2500 * time.Millisecond

// application reads the event stream, and resumes it on the next node after a failure.
type application struct {
	urls          []string
	token, cursor string

	mu     sync.Mutex
	counts map[string]int // of events, by type
}

func (a *application) run(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		a.follow(ctx, a.urls[i%len(a.urls)])
		time.Sleep(eventGap)
	}
}

func (a *application) follow(ctx context.Context, url string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url+"/v1/events", nil) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+a.token)
	req.Header.Set("Last-Event-ID", a.cursor)
	res, err := new(http.Transport).RoundTrip(req)
	if err != nil {
		return
	}
	defer res.Body.Close()
	for lines := bufio.NewScanner(res.Body); lines.Scan(); {
		silence.Reset(maxSilence)
		var e struct{ ID, Type string }
		data, ok := strings.CutPrefix(lines.Text(), "data: ")
		if ok && json.Unmarshal([]byte(data), &e) == nil && e.Type != "cursor" {
			a.cursor = e.ID
			a.mu.Lock()
			a.counts[e.Type]++
			a.mu.Unlock()
		}
	}
}

func (a *application) received() map[string]int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.counts)
}
