package xsi

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// This file keeps released names that Holdline does not use itself.

// Bearer returns credentials that send a token.
func Bearer(token string) Credentials {
	return func(context.Context) (string, error) { return "Bearer " + token, nil }
}

// EventTypes lists the event types that are decoded into a type of their own, sorted.
func EventTypes() []EventType { return slices.Sorted(maps.Keys(eventTypes)) }

// Known tells whether events of this type are decoded into a type of their own.
func (t EventType) Known() bool {
	_, ok := eventTypes[t]
	return ok
}

// SubUserTarget is one subscriber ID of a user.
func SubUserTarget(userID, subID string) Target {
	return Target{UserTarget(userID).path + "/subId/" + url.PathEscape(subID)}
}

// OneUser tells whether the target is a single user.
func (t Target) OneUser() bool { return strings.HasPrefix(t.path, "/user/") }

// MuteTransfer transfers a call to an address without consultation.
func (u User) MuteTransfer(ctx context.Context, callID, address string) error {
	return u.put(ctx, callID, "MuteTransfer", "address", address)
}

// MuteParticipant mutes one call of the user's conference.
func (u User) MuteParticipant(ctx context.Context, callID string) error {
	return u.confer(ctx, url.PathEscape(callID)+"/Mute")
}

// GroupPark parks a call in the user's call park group.
func (u User) GroupPark(ctx context.Context, callID string) error {
	return u.put(ctx, callID, "GroupCallPark")
}

// CoachAgent enters the call of the agent at an address, so that only the agent hears the user
// (§3.5.4.7.1). It starts a call, whose events name it.
func (u User) CoachAgent(ctx context.Context, address string) error {
	_, err := u.begin(ctx, "/CoachAgent", address)
	return err
}

// ParkRetrieve retrieves the call that is parked at an address.
func (u User) ParkRetrieve(ctx context.Context, address string) (*CallStartInfo, error) {
	return u.begin(ctx, "/ParkRetrieve", address)
}

// DirectedCallPickup picks up the call that is alerting at an address.
func (u User) DirectedCallPickup(ctx context.Context, address string) (*CallStartInfo, error) {
	return u.begin(ctx, "/DirectedCallPickup", address)
}

// SilentMonitor listens in on the call at an address.
func (u User) SilentMonitor(ctx context.Context, address string) (*CallStartInfo, error) {
	return u.begin(ctx, "/SilentMonitor", address)
}

// ReadRequest decodes the body of a request on the server side. An empty body gives a nil
// document; limit is in bytes, and 0 means MaxDocument.
func ReadRequest(r *http.Request, limit int) (Document, Info, error) {
	if limit <= 0 {
		limit = MaxDocument
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, Info{}, fmt.Errorf("read xsi request: %w", err)
	case len(body) > limit:
		return nil, Info{}, fmt.Errorf("read xsi request: %w: more than %d bytes", ErrDocumentTooLarge, limit)
	case len(body) == 0:
		return nil, Info{}, nil
	}
	return Decode(body)
}

// Reply writes a response with a document, or without a body if d is nil.
func Reply(w http.ResponseWriter, status int, d Document) error {
	if d == nil {
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(status)
		return nil
	}
	body, err := Append(nil, d)
	if err != nil {
		http.Error(w, "", http.StatusInternalServerError)
		return err
	}
	w.Header().Set("Content-Type", "application/xml; charset=UTF-8")
	w.WriteHeader(status)
	_, err = w.Write(body)
	return err
}

// ReplyError writes a response with an ErrorInfo.
func ReplyError(w http.ResponseWriter, status, code int, summary string) error {
	return Reply(w, status, &ErrorInfo{Summary: summary, SummaryEnglish: summary, ErrorCode: code})
}

// EventStream is the server side of an event channel.
type EventStream struct {
	w       io.Writer
	flusher *http.ResponseController
	buf     []byte
}

// OpenStream starts an event channel by sending the granted Channel.
func OpenStream(w http.ResponseWriter, granted Channel) (*EventStream, error) {
	w.Header().Set("Content-Type", "application/xml; charset=UTF-8")
	s := &EventStream{w: w, flusher: http.NewResponseController(w)}
	if err := s.Send(&granted); err != nil {
		return nil, err
	}
	return s, nil
}

// Send writes and flushes one document.
func (s *EventStream) Send(d Document) error {
	var err error
	if s.buf, err = Append(s.buf[:0], d); err != nil {
		return err
	}
	if _, err := s.w.Write(append(s.buf, '\n')); err != nil {
		return fmt.Errorf("send on event channel: %w", err)
	}
	if err := s.flusher.Flush(); err != nil {
		return fmt.Errorf("send on event channel: %w", err)
	}
	return nil
}

// Root returns the name of the root element.
func (d *ApplicationController) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Call) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *CallCenter) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *CallStartInfo) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Calls) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Channel) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *ChannelHeartBeat) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *ChannelSet) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *ChannelTerminatedEvent) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Conference) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *ErrorEvent) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *ErrorInfo) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *EventResponse) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *HookStatus) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Service) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Subscription) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *SubscriptionEvent) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *SubscriptionList) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *UnknownDocument) Root() string { return rootOf(d) }

// Root returns the name of the root element.
func (d *Versions) Root() string { return rootOf(d) }
