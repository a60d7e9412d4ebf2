package demo

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/drill"
	"github.com/holdline/holdline/linkd/internal/apps/wallboard"
	"github.com/holdline/holdline/transport/api/apipb"
)

// wallboardOptions name the simulated switch's queues.
const wallboardOptions = "?title=Demo+centre&queue=7000:Sales,7001:Support,7002:Billing"

// createWallboardToken returns the token of the scene's wallboard client.
func (d *Demo) createWallboardToken(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	leader, err := d.scene.Cluster.Leader(ctx)
	if err != nil {
		return "", err
	}
	request := &apipb.CreateTokenRequest{Name: drill.WallboardToken, Role: "application", Days: 365}
	created, err := d.scene.Cluster.Operators()[leader.ID].CreateToken(ctx, connect.NewRequest(request))
	if err != nil {
		return "", fmt.Errorf("create the wallboard's token: %w", err)
	}
	return created.Msg.Token, nil
}

// openWallboard redirects to the wallboard of a running node, with its token.
func (d *Demo) openWallboard(w http.ResponseWriter, r *http.Request) {
	nodes := d.responding(d.scene.Cluster.Nodes)
	if len(nodes) == 0 {
		http.Error(w, "no node is running: try again", http.StatusServiceUnavailable)
		return
	}
	http.Redirect(w, r, "http://"+nodes[0].App+wallboard.Path+wallboardOptions+"#token="+url.QueryEscape(d.wallboardToken), http.StatusSeeOther)
}
