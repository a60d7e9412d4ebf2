package tokensecret

import (
	"testing"

	"github.com/holdline/holdline/fsm"
)

func TestTokenIsRotatedOnceOneOfItsSecretsIsGone(t *testing.T) {
	for _, c := range []struct {
		node, token []string
		rotated     bool
	}{
		{node: []string{"old"}, token: []string{"old"}},
		{node: []string{"new", "old"}, token: []string{"old"}},
		{node: []string{"new"}, token: []string{"old"}, rotated: true},
		{node: []string{"new"}, token: []string{"old", "new"}, rotated: true},
		{node: []string{"new"}, token: nil},
	} {
		secrets := Secrets(func() []string { return c.node })
		if got := secrets.Rotated(&fsm.Token{Secrets: c.token}); got != c.rotated {
			t.Errorf("a token of %q on a node with %q: rotated is %t", c.token, c.node, got)
		}
	}
}
