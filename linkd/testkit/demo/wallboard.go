package demo

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/apps/wallboard"
	"github.com/holdline/holdline/transport/api/apipb"
)

// wallboardOptions name the simulated switch's queues.
const wallboardOptions = "?title=Demo+centre&queue=7000:Sales,7001:Support,7002:Billing"

// createToken returns the application token of one of the scene's clients.
func (d *Demo) createToken(ctx context.Context, name string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	leader, err := d.scene.Cluster.Leader(ctx)
	if err != nil {
		return "", err
	}
	request := &apipb.CreateTokenRequest{Name: name, Role: "application", Days: 365}
	created, err := d.scene.Cluster.Operators()[leader.ID].CreateToken(ctx, connect.NewRequest(request))
	if err != nil {
		return "", fmt.Errorf("create token %s: %w", name, err)
	}
	return created.Msg.Token, nil
}

// openWallboard redirects to the wallboard of a running node, with its token.
func (d *Demo) openWallboard(w http.ResponseWriter, r *http.Request) {
	d.redirectToNode(w, r, wallboard.Path+wallboardOptions+"#token="+url.QueryEscape(d.wallboardToken))
}

// redirectToNode redirects to a path on the application listener of a running node.
func (d *Demo) redirectToNode(w http.ResponseWriter, r *http.Request, path string) {
	nodes := d.responding(d.scene.Cluster.Nodes)
	if len(nodes) == 0 {
		http.Error(w, "no node is running: try again", http.StatusServiceUnavailable)
		return
	}
	http.Redirect(w, r, "http://"+nodes[0].App+path, http.StatusSeeOther)
}
