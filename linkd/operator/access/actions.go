package access

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// noteLimit is for the log to take one action.
const noteLimit = 5 * time.Second

// Actions returns what has the log keep all that operators do: first that it is done, then
// how it ended. What can't be kept isn't done, except a stale backup.
func (g *Guard) Actions() connect.Interceptor { return actions{g} }

type actions struct{ g *Guard }

// WrapUnary implements connect.Interceptor.
func (a actions) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		id, done, err := a.g.begin(ctx, req.Spec().Procedure, req.Any())
		if err != nil {
			return nil, err
		}
		res, err := next(context.WithValue(ctx, actionKey{}, id), req)
		done(outcome(res, err))
		return res, err
	}
}

// WrapStreamingClient implements connect.Interceptor.
func (a actions) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor.
func (a actions) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		who, _ := ctx.Value(askerKey{}).(asker)
		s := &stream{StreamingHandlerConn: conn, ctx: ctx, g: a.g, who: who, done: func(string) {}}
		err := next(ctx, s)
		s.done(outcome(nil, err))
		return err
	}
}

// stream notes an action when what is asked has been read.
type stream struct {
	connect.StreamingHandlerConn
	ctx  context.Context
	g    *Guard
	who  asker
	done func(string)
}

// Send tells nobody anything whose token was revoked meanwhile.
func (s *stream) Send(msg any) error {
	if err := s.g.still(s.who); err != nil {
		return err
	}
	return s.StreamingHandlerConn.Send(msg)
}

func (s *stream) Receive(msg any) error {
	err := s.StreamingHandlerConn.Receive(msg)
	if err == nil {
		var done func(string)
		if _, done, err = s.g.begin(s.ctx, s.Spec().Procedure, msg); err == nil {
			s.done = done
		}
	}
	return err
}

type actionKey struct{}

// ActionOf is the action that a call was noted as; 0: it wasn't.
func ActionOf(ctx context.Context) uint64 {
	id, _ := ctx.Value(actionKey{}).(uint64)
	return id
}

// begin notes what somebody is about to do. done notes how it ended.
func (g *Guard) begin(ctx context.Context, procedure string, msg any) (id uint64, done func(string), err error) {
	method := procedure[strings.LastIndexByte(procedure, '/')+1:]
	who, _ := ctx.Value(askerKey{}).(asker)
	m, ok := msg.(proto.Message)
	if ok {
		err = who.mayAskFor(m)
	}
	if err == nil {
		err = g.checkLevel(ctx, method)
	}
	if err != nil || !rights[method].changes || who.handsOn || !ok || looks(m) {
		return 0, func(string) {}, err
	}
	id, err = g.note(&fsmpb.Action{Who: who.who, From: who.from, What: describe(method, m)}, limitWithin(ctx))
	switch {
	case err != nil && set(m, "stale"): // a stale backup must work without a quorum
		g.o.Logger.Warn("stale request continues without an audit log entry", "method", method, "who", who.who, "error", err)
		return 0, func(string) {}, nil
	case err != nil && g.o.Leaderless():
		return 0, nil, api.NotLeader("", "")
	case err != nil:
		return 0, nil, connect.NewError(connect.CodeUnavailable, fmt.Errorf("nothing was changed, because the audit log entry could not be committed: %w", err))
	}
	return id, func(outcome string) {
		_, _ = g.note(&fsmpb.Action{Id: id, Outcome: outcome}, noteLimit) // best effort: the action stands there already
	}, nil
}

// limitWithin shortens noteLimit, so that a client learns before its deadline that nothing was changed.
func limitWithin(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return noteLimit
	}
	return min(noteLimit, time.Until(deadline)*3/4)
}

// outcome is how an action ended; of a file that was applied, what that changed.
func outcome(res connect.AnyResponse, err error) string {
	if said, ok := errors.AsType[*connect.Error](err); ok {
		return "failed: " + said.Message()
	}
	if err != nil {
		return "failed: " + err.Error()
	}
	var text strings.Builder
	text.WriteString("done")
	if res != nil {
		if applied, ok := res.Any().(*apipb.ApplyResponse); ok {
			for _, c := range applied.Changes[:min(len(applied.Changes), listed)] {
				text.WriteString("; " + strings.TrimSuffix(c.Action+" "+c.What+": "+c.How, ": "))
			}
			if left := len(applied.Changes) - listed; left > 0 {
				text.WriteString(fmt.Sprintf("; and %d more", left))
			}
		}
	}
	return text.String()
}

// note puts an action into the log. It outlives whoever asked.
func (g *Guard) note(a *fsmpb.Action, limit time.Duration) (id uint64, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	a.Node, a.Key, a.TimeMs = g.o.NodeID, rand.Uint64(), now()
	r, err := g.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_NoteAction{NoteAction: &fsmpb.NoteAction{Action: a}}})
	return r.ID, err
}

// looks tells whether a request of a method that changes something changes nothing.
func looks(m proto.Message) bool {
	return set(m, "dry_run") || set(m, "follow_only")
}

// set tells whether a request has a flag, and it is set.
func set(m proto.Message, flag protoreflect.Name) bool {
	f := m.ProtoReflect().Descriptor().Fields().ByName(flag)
	return f != nil && m.ProtoReflect().Get(f).Bool()
}

const (
	listed = 50  // of a list an action names so many runs
	told   = 200 // bytes; of what is longer only that
)

// describe writes a request in a line: ChangeLink link=a action=DISABLE.
func describe(method string, m proto.Message) string {
	text, r := method, m.ProtoReflect()
	fields := r.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if !r.Has(f) {
			continue
		}
		text += " " + string(f.Name()) + "="
		if !f.IsList() {
			text += value(f, r.Get(f))
			continue
		}
		all := runs(f, r.Get(f).List())
		text += strings.Join(all[:min(len(all), listed)], ",")
		if len(all) > listed {
			text += fmt.Sprintf(" and %d more", len(all)-listed)
		}
	}
	return text
}

// runs writes a list's items, numbers that follow each other as 1000-1999.
func runs(f protoreflect.FieldDescriptor, l protoreflect.List) (out []string) {
	var last uint64
	first, digits := "", 0
	for i := range l.Len() {
		text := value(f, l.Get(i))
		n, err := strconv.ParseUint(text, 10, 64)
		if err == nil && first != "" && n == last+1 && len(text) == digits {
			out[len(out)-1] = first + "-" + text
		} else {
			out, first = append(out, text), text
		}
		if last, digits = n, len(text); err != nil {
			first = ""
		}
	}
	return out
}

func value(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch {
	case f.FullName() == "holdline.api.v1.EraseCallsRequest.number": // the audit log must not keep what was erased
		return "•••" + string([]rune(v.String())[max(utf8.RuneCountInString(v.String())-2, 0):])
	case f.Kind() == protoreflect.BytesKind:
		return fmt.Sprintf("(%d bytes)", len(v.Bytes()))
	case f.Enum() != nil:
		return string(f.Enum().Values().ByNumber(v.Enum()).Name())
	case f.Message() != nil: // an object that is put: its ID says which
		if id := f.Message().Fields().ByName("id"); id != nil {
			return v.Message().Get(id).String()
		}
		return "..."
	}
	if text := v.String(); len(text) <= told {
		return text
	}
	return fmt.Sprintf("(%d bytes)", len(v.String()))
}
