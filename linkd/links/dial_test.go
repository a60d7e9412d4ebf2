package links

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestUnreadablePasswordIsNotBlamedOnTheNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, asterisk, "a")
		defer r.close()
		a := r.nodes["a"]
		a.adjust = func(o *Options) {
			o.Password = func(string) (string, error) { return "", errors.New("permission denied") }
		}
		a.start()
		time.Sleep(time.Second)
		if got := a.link("l1").LastError; !strings.Contains(got, "permission denied") || strings.Contains(got, errNotReached.Error()) {
			t.Errorf("the link's error is %q", got)
		}
	})
}
