package api

import (
	"context"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

type method[Q, R any] func(apipbconnect.OperatorClient, context.Context, *connect.Request[Q]) (*connect.Response[R], error)

func unary[Q, R any](ctx context.Context, c *Client, r request, m method[Q, R], q *Q) (*R, error) {
	if why := unsendable(any(q).(proto.Message)); why != "" {
		return nil, &Error{Op: r.op, Kind: ErrInvalid, advice: why}
	}
	var res *connect.Response[R]
	r.do = func(ctx context.Context, oc apipbconnect.OperatorClient) (err error) {
		res, err = m(oc, ctx, connect.NewRequest(q))
		return err
	}
	if err := c.ask(ctx, r); err != nil {
		return nil, err
	}
	return res.Msg, nil
}

// unsendable explains why no node could accept a request, so that the network is not blamed.
func unsendable(q proto.Message) string {
	switch data, err := proto.Marshal(q); {
	case err != nil:
		return "An argument is not valid UTF-8"
	case len(data) > maxMessage:
		return fmt.Sprintf("The request has %d bytes, and the limit is %d MiB: split it", len(data), maxMessage>>20)
	}
	return ""
}

// Status tells how the cluster is. A node that knows no leader may only be cut
// off: then every endpoint is asked, and one that knows a leader is believed.
func (c *Client) Status(ctx context.Context, q *apipb.StatusRequest) (*apipb.StatusResponse, error) {
	status := func(ctx context.Context, c *Client) (*apipb.StatusResponse, error) {
		return unary(ctx, c, request{op: "get the status"}, apipbconnect.OperatorClient.Status, q)
	}
	r, err := status(ctx, c)
	if err != nil || r.Leader != "" {
		return r, err
	}
	limit, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	all := c.order()
	for _, e := range all {
		only := &Client{secure: c.secure, timeout: c.timeout / time.Duration(len(all)), dialer: c.dialer, http: c.http, endpoints: []endpoint{e}}
		if other, err := status(limit, only); err == nil && other.Leader != "" {
			c.answered(e)
			return other, nil
		}
	}
	return r, ctx.Err()
}

// Alarms lists what needed a person and lasted, or does.
func (c *Client) Alarms(ctx context.Context, q *apipb.AlarmsRequest) (*apipb.AlarmsResponse, error) {
	return unary(ctx, c, request{op: "list the alarms"}, apipbconnect.OperatorClient.Alarms, q)
}

// TransferLeader hands leadership over.
func (c *Client) TransferLeader(ctx context.Context, q *apipb.TransferLeaderRequest) (*apipb.TransferLeaderResponse, error) {
	return unary(ctx, c, request{op: "transfer leadership", change: true}, apipbconnect.OperatorClient.TransferLeader, q)
}

// RemoveMember takes a node out of the cluster.
func (c *Client) RemoveMember(ctx context.Context, q *apipb.RemoveMemberRequest) (*apipb.RemoveMemberResponse, error) {
	return unary(ctx, c, request{op: "remove node " + q.Id, change: true}, apipbconnect.OperatorClient.RemoveMember, q)
}

// DrainMember has a node hand over what it does, or puts it back.
func (c *Client) DrainMember(ctx context.Context, q *apipb.DrainMemberRequest) (*apipb.DrainMemberResponse, error) {
	return unary(ctx, c, request{op: "drain node " + q.Id, change: true}, apipbconnect.OperatorClient.DrainMember, q)
}

// Failover tells of the newest takeover of leadership.
func (c *Client) Failover(ctx context.Context, q *apipb.FailoverRequest) (*apipb.FailoverResponse, error) {
	return unary(ctx, c, request{op: "get the last failover"}, apipbconnect.OperatorClient.Failover, q)
}

// Links lists the links of every node.
func (c *Client) Links(ctx context.Context, q *apipb.LinksRequest) (*apipb.LinksResponse, error) {
	return unary(ctx, c, request{op: "list the links"}, apipbconnect.OperatorClient.Links, q)
}

// ChangeLink enables, disables, switches to or restarts a link.
func (c *Client) ChangeLink(ctx context.Context, q *apipb.ChangeLinkRequest) (*apipb.ChangeLinkResponse, error) {
	return unary(ctx, c, request{op: "change the link", change: true}, apipbconnect.OperatorClient.ChangeLink, q)
}

// Calls lists live calls, one page at a time.
func (c *Client) Calls(ctx context.Context, q *apipb.CallsRequest) (*apipb.CallsResponse, error) {
	return unary(ctx, c, request{op: "list the calls"}, apipbconnect.OperatorClient.Calls, q)
}

// Devices lists devices, one page at a time.
func (c *Client) Devices(ctx context.Context, q *apipb.DevicesRequest) (*apipb.DevicesResponse, error) {
	return unary(ctx, c, request{op: "list the devices"}, apipbconnect.OperatorClient.Devices, q)
}

// PutDevices creates and changes provisioned devices.
func (c *Client) PutDevices(ctx context.Context, q *apipb.PutDevicesRequest) (*apipb.PutDevicesResponse, error) {
	return unary(ctx, c, request{op: "store devices", change: !q.DryRun, bulk: true}, apipbconnect.OperatorClient.PutDevices, q)
}

// DeleteDevices removes provisioned devices.
func (c *Client) DeleteDevices(ctx context.Context, q *apipb.DeleteDevicesRequest) (*apipb.DeleteDevicesResponse, error) {
	return unary(ctx, c, request{op: "delete devices", change: !q.DryRun}, apipbconnect.OperatorClient.DeleteDevices, q)
}

// Sessions lists client sessions.
func (c *Client) Sessions(ctx context.Context, q *apipb.SessionsRequest) (*apipb.SessionsResponse, error) {
	return unary(ctx, c, request{op: "list the sessions"}, apipbconnect.OperatorClient.Sessions, q)
}

// Sites lists the cluster's sites.
func (c *Client) Sites(ctx context.Context, q *apipb.SitesRequest) (*apipb.SitesResponse, error) {
	return unary(ctx, c, request{op: "list the sites"}, apipbconnect.OperatorClient.Sites, q)
}

// Monitors lists monitors, one page at a time.
func (c *Client) Monitors(ctx context.Context, q *apipb.MonitorsRequest) (*apipb.MonitorsResponse, error) {
	return unary(ctx, c, request{op: "list the monitors"}, apipbconnect.OperatorClient.Monitors, q)
}

// Intents lists the clients' requests that have no outcome yet.
func (c *Client) Intents(ctx context.Context, q *apipb.IntentsRequest) (*apipb.IntentsResponse, error) {
	return unary(ctx, c, request{op: "list the intents"}, apipbconnect.OperatorClient.Intents, q)
}

// Apply makes the cluster's configuration what a file says.
func (c *Client) Apply(ctx context.Context, q *apipb.ApplyRequest) (*apipb.ApplyResponse, error) {
	return unary(ctx, c, request{op: "apply " + q.Name, change: !q.DryRun, bulk: true}, apipbconnect.OperatorClient.Apply, q)
}

// Export gives the cluster's configuration as a file.
func (c *Client) Export(ctx context.Context, q *apipb.ExportRequest) (*apipb.ExportResponse, error) {
	return unary(ctx, c, request{op: "export the configuration"}, apipbconnect.OperatorClient.Export, q)
}

// Tokens lists the operators' tokens.
func (c *Client) Tokens(ctx context.Context, q *apipb.TokensRequest) (*apipb.TokensResponse, error) {
	return unary(ctx, c, request{op: "list the tokens"}, apipbconnect.OperatorClient.Tokens, q)
}

// CreateToken makes a token.
func (c *Client) CreateToken(ctx context.Context, q *apipb.CreateTokenRequest) (*apipb.CreateTokenResponse, error) {
	return unary(ctx, c, request{op: "create token " + q.Name, change: true}, apipbconnect.OperatorClient.CreateToken, q)
}

// RevokeToken has a token count no more.
func (c *Client) RevokeToken(ctx context.Context, q *apipb.RevokeTokenRequest) (*apipb.RevokeTokenResponse, error) {
	return unary(ctx, c, request{op: "revoke token " + q.Name, change: true}, apipbconnect.OperatorClient.RevokeToken, q)
}

// Actions calls fn with what operators did, and with Follow with what comes, until ctx ends.
func (c *Client) Actions(ctx context.Context, q *apipb.ActionsRequest, fn func(*apipb.ActionInfo) error) error {
	return stream(ctx, c, request{op: "read the audit log"}, apipbconnect.OperatorClient.Actions, q, fn)
}

// Resync starts a resync, or with FollowOnly watches the one that runs, and
// calls fn with its progress until it ends. An error of fn ends the stream and
// is returned as it is. A stream that breaks after its first message gives a
// *Broken: the resync itself goes on, follow it again.
func (c *Client) Resync(ctx context.Context, q *apipb.ResyncRequest, fn func(*apipb.ResyncProgress) error) error {
	return stream(ctx, c, request{op: "resync", change: !q.FollowOnly}, apipbconnect.OperatorClient.Resync, q, fn)
}

// Watch calls fn with each event of the feed until ctx ends. An error of fn ends
// the stream and is returned as it is. A stream that breaks after its first
// message gives a *Broken: watch again after the last position.
func (c *Client) Watch(ctx context.Context, q *apipb.WatchRequest, fn func(*apipb.WatchEvent) error) error {
	return stream(ctx, c, request{op: "watch the feed"}, apipbconnect.OperatorClient.Watch, q, fn)
}

// Trace calls fn with what was said on links and to clients, the past first. With Follow it goes
// on until ctx ends, and a stream that breaks gives a *Broken: ask again for what came after the
// last message.
func (c *Client) Trace(ctx context.Context, q *apipb.TraceRequest, fn func(*apipb.TraceResponse) error) error {
	return stream(ctx, c, request{op: "read the message trace"}, apipbconnect.OperatorClient.Trace, q, fn)
}

// CallHistory lists calls that are over, newest first, or tells the events of one.
func (c *Client) CallHistory(ctx context.Context, q *apipb.CallHistoryRequest) (*apipb.CallHistoryResponse, error) {
	return unary(ctx, c, request{op: "read the call history"}, apipbconnect.OperatorClient.CallHistory, q)
}

// LogLevel shows or sets the level of the nodes' logs.
func (c *Client) LogLevel(ctx context.Context, q *apipb.LogLevelRequest) (*apipb.LogLevelResponse, error) {
	return unary(ctx, c, request{op: "get or set the log level"}, apipbconnect.OperatorClient.LogLevel, q)
}

// Debug calls fn with files for whoever looks for a fault, of every node.
func (c *Client) Debug(ctx context.Context, q *apipb.DebugRequest, fn func(*apipb.DebugFile) error) error {
	return stream(ctx, c, request{op: "collect the support bundle"}, apipbconnect.OperatorClient.Debug, q, fn)
}
