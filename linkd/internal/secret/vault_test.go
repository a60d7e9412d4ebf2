package secret

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestFetchAndExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner, calls, down := New("n1", nil), 0, false
		other := New("n2", func(_ context.Context, _ string, request []byte) ([]byte, error) {
			if calls++; down {
				return nil, errors.New("refused")
			}
			return owner.Serve(request), nil
		})
		want := func(v *Vault, ref *fsmpb.SecretRef, value string, remote bool) {
			t.Helper()
			if got, r := v.Get(ref); string(got) != value || r != remote {
				t.Errorf("got %q, remote %t; want %q, %t", got, r, value, remote)
			}
		}
		a, b := owner.Put([]byte("a")), owner.Put([]byte("b"))
		want(other, a, "", true)
		other.Fetch(t.Context(), a)
		other.Fetch(t.Context(), b)
		want(other, b, "b", false)
		if calls != 1 {
			t.Errorf("%d fetches, want one for both values", calls)
		}

		c := owner.Put([]byte("c"))
		down = true
		other.Fetch(t.Context(), c)
		want(other, c, "", false) // no client waits for the dead node again
		time.Sleep(retryAfter)
		want(other, c, "", true)

		time.Sleep(Life)
		want(owner, a, "", false)
		want(New("n1", nil), owner.Put([]byte("d")), "", false) // a restarted node
	})
}

func TestMemoryIsBounded(t *testing.T) {
	v := New("n1", nil)
	first := v.Put([]byte("first"))
	for range 17 {
		v.Put(make([]byte, 1<<20))
	}
	if got, _ := v.Get(first); got != nil || v.bytes > maxBytes {
		t.Errorf("%d bytes, and the oldest value is %q", v.bytes, got)
	}
}
