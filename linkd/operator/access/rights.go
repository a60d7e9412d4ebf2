package access

import (
	"context"
	"fmt"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	reader   = fsmpb.Role_READER
	operator = fsmpb.Role_OPERATOR
	admin    = fsmpb.Role_ADMIN
)

// right is what a method of the API needs.
type right struct {
	role    fsmpb.Role
	changes bool // it does something, which the log keeps
}

// rights has every method: a test compares it with the API.
var rights = map[string]right{
	"Status":   {reader, false},
	"Alarms":   {reader, false},
	"Failover": {reader, false},
	"Rates":    {reader, false},
	"Links":    {reader, false},
	"Calls":    {reader, false},
	"Devices":  {reader, false},
	"Sessions": {reader, false},
	"Sites":    {reader, false},
	"Monitors": {reader, false},
	"Intents":  {reader, false},
	"Watch":    {reader, false},

	"ListClients": {reader, false},
	"Trace":       {reader, false}, // but see mayAskFor
	"CallHistory": {reader, false},

	"Actions":        {operator, false},
	"TransferLeader": {operator, true},
	"DrainMember":    {operator, true},
	"ChangeLink":     {operator, true},
	"Resync":         {operator, true},
	"PutDevices":     {operator, true},
	"DeleteDevices":  {operator, true},

	"Export":   {operator, false},
	"LogLevel": {operator, false}, // which has to work without a leader, too
	"Discover": {operator, false},
	"Reload":   {admin, false}, // it must work without a leader
	"Debug":    {operator, false},

	"Apply":        {admin, true},
	"Tokens":       {admin, false},
	"CreateToken":  {admin, true},
	"RenewToken":   {admin, true},
	"RemoveClient": {admin, true},
	"RevokeToken":  {admin, true},
	"RemoveMember": {admin, true},
	"Backup":       {admin, true},
	"Restore":      {admin, true},
	"RetryTrial":   {admin, true},
	"EraseCalls":   {admin, true},
}

// mayAskFor says why a method that somebody may use doesn't tell him all that he asks for: people's
// numbers, and what they dialled, are for those who look after calls.
func (a asker) mayAskFor(m proto.Message) error {
	for _, more := range []protoreflect.Name{"numbers", "records"} {
		if a.role < operator && set(m, more) {
			return connect.NewError(connect.CodePermissionDenied, fmt.Errorf("the token has role reader, but %s need role operator: repeat the request without them", more))
		}
	}
	return nil
}

// Sees says which askers get the same answer to the same question.
func Sees(ctx context.Context) string {
	who, _ := ctx.Value(askerKey{}).(asker)
	return who.role.String()
}

// SeesNumbers tells whether the caller's role may see external numbers in events.
func SeesNumbers(ctx context.Context) bool {
	who, _ := ctx.Value(askerKey{}).(asker)
	return who.role >= operator
}

// Hides takes out of answers what the asker may not see. It comes behind what gives one answer to several.
func Hides() connect.Interceptor {
	return connect.UnaryInterceptorFunc(func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
			res, err := next(ctx, req)
			if who, _ := ctx.Value(askerKey{}).(asker); err == nil {
				who.hide(res.Any())
			}
			return res, err
		}
	})
}

// hide takes out of an answer what rides on calls, for those who may not see it.
func (a asker) hide(answer any) {
	calls, ok := answer.(*apipb.CallsResponse)
	if !ok || a.role >= operator {
		return
	}
	for _, c := range calls.Calls {
		c.Correlator, c.UserData, c.Variables = nil, nil, nil
	}
}
