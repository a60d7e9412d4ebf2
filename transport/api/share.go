package api

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
)

const (
	shareFor  = time.Second
	shareMost = 256             // different questions
	shareWait = 5 * time.Second // for an answer, whoever asked first and left
)

// shared are the questions that a page asks again and again.
var shared = []string{"Status", "Rates", "Failover", "Sites", "Calls", "Devices", "Sessions", "ListClients"}

// Shared answers everybody who asks the same within a second, and says that an answer may be so
// old (Cache-Control: max-age=1), with one answer. So it costs a node little that many look.
// It comes after what decides who may ask for what; kind tells those apart who get different answers.
func Shared(kind func(context.Context) string) connect.Interceptor {
	s := &sharing{answers: make(map[string]*answer)}
	return connect.UnaryInterceptorFunc(func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
			procedure := req.Spec().Procedure
			method := procedure[strings.LastIndexByte(procedure, '/')+1:]
			question, ok := req.Any().(proto.Message)
			if !ok || req.Header().Get("Cache-Control") != "max-age=1" || !slices.Contains(shared, method) {
				return next(ctx, req)
			}
			text, err := proto.MarshalOptions{Deterministic: true}.Marshal(question)
			if err != nil {
				return nil, err
			}
			return s.answer(ctx, method+" "+kind(ctx)+" "+string(text), func(ctx context.Context) (connect.AnyResponse, error) { return next(ctx, req) })
		}
	})
}

type sharing struct {
	mu      sync.Mutex
	answers map[string]*answer
}

type answer struct {
	asked time.Time
	known chan struct{} // closed once there is
	res   connect.AnyResponse
	err   error
}

func (s *sharing) answer(ctx context.Context, question string, ask func(context.Context) (connect.AnyResponse, error)) (connect.AnyResponse, error) {
	s.mu.Lock()
	now := time.Now()
	a := s.answers[question]
	if a == nil || now.Sub(a.asked) >= shareFor {
		for q, old := range s.answers {
			if now.Sub(old.asked) >= shareFor {
				delete(s.answers, q)
			}
		}
		if len(s.answers) >= shareMost {
			s.mu.Unlock()
			return ask(ctx)
		}
		a = &answer{asked: now, known: make(chan struct{})}
		s.answers[question] = a
		go func() {
			defer close(a.known)
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), shareWait)
			defer cancel()
			if a.res, a.err = ask(ctx); a.err == nil {
				a.res.Header() // which makes them: from now on it is only read
				a.res.Trailer()
			}
		}()
	}
	s.mu.Unlock()
	select {
	case <-a.known:
		return a.res, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
