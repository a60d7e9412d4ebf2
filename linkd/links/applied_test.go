package links_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/linktest"
)

// Who waits for facts hears that they took effect once they did, and that they never
// will once that is sure: never the one for the other.
func TestSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "n1")
		defer r.Close()
		synctest.Wait()
		n := r.Nodes["n1"]
		n.Lag(10 * time.Millisecond)
		claim := func() uint64 {
			return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "l1", Node: "n1", Term: 1}}}).ID
		}
		fact := func() *fsmpb.Fact {
			return &fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: "normal"}}}
		}
		var mu sync.Mutex
		var told []bool
		tell := func(applied bool) {
			mu.Lock()
			defer mu.Unlock()
			told = append(told, applied)
		}
		want := func(when string, is ...bool) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(told, is) {
				t.Fatalf("%s: told %v, want %v", when, told, is)
			}
			told = nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		open := func() *factsink.Sink {
			o, _ := n.Links.IdleSink(ctx, "l1", 100)
			o.Submit(fact()) // kept until the claim
			o.AfterApplied(tell)
			want("before the claim")
			o.Open(factsink.Epoch{Number: claim(), Before: n.View(), Status: "normal"})
			want("at once")
			time.Sleep(11 * time.Millisecond)
			want("once it is committed", true)
			return o
		}

		o := open()
		o.Submit(fact())
		o.AfterApplied(tell)
		o.AfterApplied(tell)
		time.Sleep(11 * time.Millisecond)
		want("two who wait for the same", true, true)
		o.Submit(fact())
		o.AfterApplied(tell)
		claim()
		time.Sleep(11 * time.Millisecond)
		want("another leader claimed the link meanwhile", false)
		o.Submit(fact())
		o.AfterApplied(tell)
		want("nothing can be sent any more", false)
		o.Close()

		o = open()
		cancel() // it is being closed
		o.Submit(fact())
		o.AfterApplied(tell)
		want("it was not even sent", false)
		o.Close()
		o.AfterApplied(tell)
		want("it is closed", false)
	})
}
