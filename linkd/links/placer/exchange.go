package placer

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/holdline/holdline/linkd/links/placement"
)

// Request sends a survey to another node, and returns its report.
func (p *Placer) Request(ctx context.Context, node string, s placement.Survey) (placement.Report, error) {
	request, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	response, err := p.o.Peers.Survey(ctx, node, request)
	if err != nil {
		return nil, err
	}
	r := placement.Report{}
	return r, json.Unmarshal(response, &r)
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
	if p.o.Peers.Detoured(node) {
		return nil, fmt.Errorf("node %s has no direct path to %s", p.o.NodeID, node)
	}
	r, err := p.Request(ctx, node, s)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}
