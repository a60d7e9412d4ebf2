package xsi

import (
	"context"
	"net/http"
	"net/url"
)

// User controls the calls of one user (Xsi-Actions, §3.5.4) and sets their services. Its methods send a request
// once, except under WithResend. If one fails, NotObeyed reports whether it is sure that nothing happened.
type User struct {
	server          *server
	calls, services string // paths
}

// User returns the control of a user's calls.
func (c *Client) User(userID string) User {
	path := actionsPath + "/user/" + url.PathEscape(userID)
	return User{&c.server, path + "/calls", path + "/services/"}
}

// Calls lists the user's calls. It races with events: what is in them already
// may be missing here, and the other way round. RefreshSubscription asks for
// the same within the event stream.
func (u User) Calls(ctx context.Context) ([]CallInfo, error) {
	list, err := ask[*Calls](ctx, u.server, request{method: http.MethodGet, path: u.calls})
	if err != nil {
		return nil, err
	}
	return list.Calls, nil
}

// Call returns one call. A call that is detached is found only if that is
// allowed.
func (u User) Call(ctx context.Context, callID string, allowDetached bool) (*Call, error) {
	q := url.Values{}
	if allowDetached {
		q.Set("allowDetached", "true")
	}
	return ask[*Call](ctx, u.server, request{method: http.MethodGet, path: u.call(callID), query: q})
}

// HookStatus says whether the user's phone is off the hook.
func (u User) HookStatus(ctx context.Context) (HookState, error) {
	h, err := ask[*HookStatus](ctx, u.server, request{method: http.MethodGet, path: u.calls + "/HookStatus"})
	if err != nil {
		return "", err
	}
	return h.Status, nil
}

// DialRequest says whom to call.
type DialRequest struct{ Address string }

// Dial calls somebody: first the user's own phone rings (CallOriginating), and
// once that is off the hook the call goes out (CallOriginated). The call ID
// changes with that, the tracking ID doesn't.
func (u User) Dial(ctx context.Context, d DialRequest) (*CallStartInfo, error) {
	return u.begin(ctx, "/new", d.Address)
}

// BargeIn enters the call at an address (§3.5.4.36).
func (u User) BargeIn(ctx context.Context, address string) (*CallStartInfo, error) {
	return u.begin(ctx, "/DirectedCallPickupBargeIn", address)
}

// SilentMonitor listens in on the call at an address.
func (u User) SilentMonitor(ctx context.Context, address string) (*CallStartInfo, error) {
	return u.begin(ctx, "/SilentMonitor", address)
}

// Talk answers a call that has AllowAnswer, or retrieves one that has
// AllowRetrieve.
func (u User) Talk(ctx context.Context, callID string) error { return u.setState(ctx, callID, "Talk") }

// Hold puts a call on hold.
func (u User) Hold(ctx context.Context, callID string) error { return u.setState(ctx, callID, "Hold") }

// Reconnect retrieves a call and releases all others. Application Servers only.
func (u User) Reconnect(ctx context.Context, callID string) error {
	return u.put(ctx, callID, "Reconnect")
}

// Release ends the user's part in a call. One that alerts goes on alerting
// elsewhere: see Decline.
func (u User) Release(ctx context.Context, callID string) error {
	return u.server.tell(ctx, request{method: http.MethodDelete, path: u.call(callID), setsState: true})
}

// DeclineReason says why a call is declined, such as "TemporarilyUnavailable".
type DeclineReason string

// DeclineBusy has the caller told that the user is busy.
const DeclineBusy DeclineReason = "Busy"

// Decline ends a call that alerts, as if the user were busy or away. The reason
// may be "".
func (u User) Decline(ctx context.Context, callID string, reason DeclineReason) error {
	q := query("declineReason", string(reason))
	q.Set("decline", "true")
	return u.server.tell(ctx, request{method: http.MethodDelete, path: u.call(callID), query: q, setsState: true})
}

// BlindTransfer sends a call to an address.
func (u User) BlindTransfer(ctx context.Context, callID, address string) error {
	return u.put(ctx, callID, "BlindTransfer", "address", address)
}

// ConsultTransfer joins the far ends of two of the user's calls.
func (u User) ConsultTransfer(ctx context.Context, callID, otherID string) error {
	return u.put(ctx, callID, "ConsultTransfer/"+url.PathEscape(otherID))
}

// VoicemailTransfer sends a call to a voice mail box: the one of the address,
// or the user's own if that is "".
func (u User) VoicemailTransfer(ctx context.Context, callID, address string) error {
	return u.put(ctx, callID, "VmTransfer", "address", address)
}

// Park parks a call at an extension.
func (u User) Park(ctx context.Context, callID, address string) error {
	return u.put(ctx, callID, "Park", "address", address)
}

// TransmitDTMF plays digits into a call: 0 to 9, *, #, and a comma for a pause.
func (u User) TransmitDTMF(ctx context.Context, callID, digits string) error {
	return u.put(ctx, callID, "TransmitDTMF", "playdtmf", digits)
}

// Record starts to record a call.
func (u User) Record(ctx context.Context, callID string) error {
	return u.setState(ctx, callID, "Record")
}

// PauseRecording interrupts the recording of a call.
func (u User) PauseRecording(ctx context.Context, callID string) error {
	return u.setState(ctx, callID, "PauseRecording")
}

// ResumeRecording goes on with the recording of a call.
func (u User) ResumeRecording(ctx context.Context, callID string) error {
	return u.setState(ctx, callID, "ResumeRecording")
}

// StopRecording ends the recording of a call.
func (u User) StopRecording(ctx context.Context, callID string) error {
	return u.setState(ctx, callID, "StopRecording")
}

func (u User) call(id string) string { return u.calls + "/" + url.PathEscape(id) }

// put asks for something to be done with a call, perhaps with a parameter.
func (u User) put(ctx context.Context, callID, action string, parameter ...string) error {
	return u.server.tell(ctx, request{
		method: http.MethodPut, path: u.call(callID) + "/" + action, query: query(parameter...),
	})
}

// setState is put for an action that has the same effect if it is carried out twice.
func (u User) setState(ctx context.Context, callID, action string) error {
	return u.server.tell(ctx, request{method: http.MethodPut, path: u.call(callID) + "/" + action, setsState: true})
}

// begin asks for something that begins a call.
func (u User) begin(ctx context.Context, action, address string) (*CallStartInfo, error) {
	return ask[*CallStartInfo](ctx, u.server, request{
		method: http.MethodPost, path: u.calls + action, query: query("address", address),
	})
}

// query makes a query of names and values in turn, without the empty ones.
func query(pairs ...string) url.Values {
	q := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	return q
}
