package demo

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/apps/agentpage"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/appclient"
	"github.com/holdline/holdline/transport/switchsim"
)

// The demo stands in for the CRM behind the agent's page: it creates the page's token, and attaches each
// caller's record.

const (
	// deskDN is the phone of the agent's page. It is the last of the stations that never act on their own.
	deskDN = "1919"
	// callerPause separates two looks at the agent, and callerPatience is the longest that a caller stays.
	callerPause    = 2 * time.Second
	callerPatience = 5 * time.Minute
)

var concerns = []string{"Invoice is wrong", "Delivery is late", "Wants to upgrade", "Forgot the password"}

// connectCRM returns a client of all nodes with the CRM's token.
func (d *Demo) connectCRM(ctx context.Context) (*appclient.Client, error) {
	token, err := d.createToken(ctx, drill.CRMToken)
	if err != nil {
		return nil, err
	}
	config := appclient.Config{Token: token}
	for _, n := range d.scene.Cluster.Nodes {
		config.URLs = append(config.URLs, "http://"+n.App)
	}
	return appclient.New(config)
}

// openAgentPage redirects to the agent's page of a running node, with a token that may dial any outside number.
func (d *Demo) openAgentPage(w http.ResponseWriter, r *http.Request) {
	var created struct{ Token string }
	body := map[string]any{"dn": deskDN, "expires_in": 12 * 60 * 60, "destinations": []string{"+*"}}
	if err := d.crm.Do(r.Context(), appclient.Request{Path: "/v1/tokens", Body: body}, &created); err != nil {
		http.Error(w, "create the page's token: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	query := "?queue=7000:Sales&agent=4" + deskDN
	switch d.scene.Sides().Protocol {
	case drill.Asterisk: // its agents have no IDs
		query = "?queue=7000:Sales"
	case drill.BroadWorks: // a user is its own agent, and the switch assigns its queues
		query = ""
	}
	d.redirectToNode(w, r, agentpage.Path+query+"#"+url.Values{"dn": {deskDN}, "token": {created.Token}}.Encode())
}

// sendCallers calls the agent whenever it has been ready for a moment. The queue's own callers are rare, because
// many agents share them.
func (d *Demo) sendCallers(ctx context.Context) {
	for n, wasReady := 0, false; sleep(ctx, callerPause) == nil; {
		isReady := d.isDeskReady(ctx)
		if wasReady && isReady {
			d.callDesk(ctx, n)
			n, isReady = n+1, false
		}
		wasReady = isReady
	}
}

// isDeskReady reports whether the agent is ready and has no call. It is false while no node responds.
func (d *Demo) isDeskReady(ctx context.Context) bool {
	var state appclient.State
	if d.crm.Get(ctx, "/v1/agents?dn="+deskDN, &state) != nil || !slices.ContainsFunc(state.Agents, func(a appclient.Agent) bool { return a.State == "ready" }) {
		return false
	}
	return d.crm.Get(ctx, "/v1/calls?dn="+deskDN, &state) == nil && !slices.ContainsFunc(state.Calls, isAtDesk)
}

func isAtDesk(call appclient.Call) bool {
	return slices.ContainsFunc(call.Parties, func(p appclient.Party) bool { return p.Device == deskDN && p.State != "left" })
}

// callDesk has the nth caller ring the agent, and attaches that customer's record.
func (d *Demo) callDesk(ctx context.Context, n int) {
	number := fmt.Sprintf("+1415555%04d", 100+n%100)
	moved, err := d.scene.Switch.Do(switchsim.Move{Action: "inbound", Device: number, To: deskDN})
	if err != nil {
		return // that caller is still in a call
	}
	d.work.Go(func() {
		if sleep(ctx, callerPatience) == nil {
			_, _ = d.scene.Switch.Do(switchsim.Move{Action: "clear", Device: number, Call: moved.Call}) // most calls have ended by then
		}
	})
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	record := map[string]string{"Customer": agentName(40 + n*7%40), "Ticket": fmt.Sprint(48210 + n), "Concern": concerns[n%len(concerns)]}
	for sleep(ctx, 100*time.Millisecond) == nil {
		var state appclient.State
		_ = d.crm.Get(ctx, "/v1/calls?dn="+deskDN, &state) // a failure lists no call
		if i := slices.IndexFunc(state.Calls, func(c appclient.Call) bool { return c.Calling == number }); i >= 0 {
			_ = d.crm.Do(ctx, appclient.Request{Method: http.MethodPatch, Path: "/v1/calls/" + state.Calls[i].ID + "/data", Body: record}, nil) // the call may have ended
			return
		}
	}
}
