package daemon

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/survival"
)

// layoutFunc queries all members for the state of their nodes and links.
type layoutFunc = func(context.Context) *survival.Layout

// observeLayout returns a layoutFunc whose result is empty if the status is unavailable.
func observeLayout(view func() *fsm.State, status statusFunc) layoutFunc {
	return func(ctx context.Context) *survival.Layout {
		response, err := status(ctx)
		if err != nil {
			return new(survival.Layout)
		}
		return survival.Observed(view(), response)
	}
}
