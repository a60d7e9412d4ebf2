package appclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
)

// errNoToken marks a failure of Config.TokenFunc.
var errNoToken = errors.New("get a token")

// tokenSource keeps the token that all requests and streams of a client share. A token is a pointer, so
// that a late rejection cannot discard its successor.
type tokenSource struct {
	supply  func(context.Context) (string, error) // nil: the token is fixed
	timeout time.Duration
	turn    chan struct{}          // is full while supply runs
	current atomic.Pointer[string] // nil: a new one is needed
}

func newTokenSource(config Config) (*tokenSource, error) {
	s := &tokenSource{supply: config.TokenFunc, timeout: cmp.Or(config.Timeout, defaultTimeout), turn: make(chan struct{}, 1)}
	switch {
	case !s.renews():
		_, err := s.store(config.Token)
		return s, err
	case config.Token != "":
		return nil, errors.New("both Token and TokenFunc are set: use one")
	}
	return s, nil
}

func (s *tokenSource) renews() bool { return s.supply != nil }

func (s *tokenSource) store(text string) (*string, error) {
	text = strings.TrimSpace(text) // a token's file ends with a newline
	if !isPrintable(text) {
		return nil, errors.New("the token has characters that are not printable ASCII")
	}
	s.current.Store(&text)
	return &text, nil
}

func (s *tokenSource) get(ctx context.Context) (*string, error) {
	if token := s.current.Load(); token != nil {
		return token, nil
	}
	token, err := s.renew(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoToken, err)
	}
	return token, nil
}

func (s *tokenSource) renew(ctx context.Context) (*string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if token := s.current.Load(); token != nil {
		return token, nil
	}
	text, err := s.supply(ctx)
	if err != nil {
		return nil, err
	}
	return s.store(text)
}

// discard makes the next attempt get another token, unless the token is fixed.
func (s *tokenSource) discard(token *string) {
	if s.renews() {
		s.current.CompareAndSwap(token, nil)
	}
}
