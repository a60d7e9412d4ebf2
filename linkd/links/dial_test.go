package links_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestUnreadablePasswordIsNotBlamedOnTheNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "a")
		defer r.Close()
		a := r.Nodes["a"]
		a.Adjust = func(o *linktest.Setup) {
			o.Password = func(string) (string, error) { return "", errors.New("permission denied") }
		}
		a.Start()
		time.Sleep(time.Second)
		if got := a.Link("l1").LastError; !strings.Contains(got, "permission denied") || strings.Contains(got, links.ErrNotReached.Error()) {
			t.Errorf("the link's error is %q", got)
		}
	})
}
