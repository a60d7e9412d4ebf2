package placer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
)

// ErrNoSurvey is the error of Options.Survey for a node whose release has no surveys.
var ErrNoSurvey = errors.New("the node does not support link surveys")

// Request sends a survey to another node, and returns its report. An older release reports only which switches it reaches.
func (p *Placer) Request(ctx context.Context, node string, s placement.Survey) (placement.Report, error) {
	r := placement.Report{}
	if p.o.Survey != nil {
		request, err := json.Marshal(s)
		if err != nil {
			return nil, err
		}
		switch response, err := p.o.Survey(ctx, node, request); {
		case err == nil:
			return r, json.Unmarshal(response, &r)
		case !errors.Is(err, ErrNoSurvey):
			return nil, err
		}
	}
	if p.o.Reach == nil || s.For != "" {
		return nil, ErrNoSurvey
	}
	switches, err := p.o.Reach(ctx, node)
	for _, sw := range switches {
		r[sw] = placement.Path{Activity: placement.Activity{Event: placement.Never, Heard: placement.Never}}
	}
	return r, err
}

// Respond handles another node's Request, or forwards it.
func (p *Placer) Respond(ctx context.Context, request []byte) ([]byte, error) {
	var s placement.Survey
	if err := json.Unmarshal(request, &s); err != nil {
		return nil, fmt.Errorf("decode a link survey: %w", err)
	}
	if s.For == "" {
		return json.Marshal(p.Answer(s))
	}
	node := s.For
	s.For = ""
	if p.o.Detoured(node) {
		return nil, fmt.Errorf("node %s has no direct path to %s", p.o.NodeID, node)
	}
	r, err := p.Request(ctx, node, s)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}
