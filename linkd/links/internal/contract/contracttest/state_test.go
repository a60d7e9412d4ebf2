package contracttest

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
)

func TestEmbeddedStateNeedsNoAdapter(t *testing.T) {
	type own struct{ State }
	if s := contract.StateOf(own{}); s != (own{}) || driver.Level(s) != fsm.MaxLevel {
		t.Errorf("drivers read a %T at level %d", s, driver.Level(s))
	}
}
