package links_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestStandbyCountsTheCopiesOfEvents(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*switchsim.Options)
		fault   switchsim.Fault
		want    string // of the second call's events
		example string
	}{
		"CSTA":      {want: "all matched"},
		"Asterisk":  {change: linktest.Asterisk, want: "all matched"},
		"no events": {fault: switchsim.Fault{Kind: "deafen", Link: 2}, want: "all missing", example: "at DN 1900 never came"},
		"one lost":  {fault: switchsim.Fault{Kind: "lose", Link: 2, Next: 1}, want: "some differed", example: `"DELIVERED" on the active link`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, test.change, "a")
				defer r.Close()
				r.Begin("a")
				time.Sleep(10 * time.Second)
				r.OneCall()
				events := r.Nodes["a"].Link("l2").Matched
				if test.fault.Kind != "" {
					r.Fault(test.fault)
				}
				r.OneCall()
				time.Sleep(10 * time.Second)
				l, got := r.Nodes["a"].Link("l2"), ""
				switch {
				case l.Differed > 0:
					got = "some differed"
				case l.Matched == 2*events && l.Missing == 0:
					got = "all matched"
				case l.Matched == events && l.Missing == events:
					got = "all missing"
				}
				if events < 3 || got != test.want || !strings.Contains(l.Difference, test.example) {
					t.Errorf("with %d events per call: %+v", events, l)
				}
			})
		})
	}
}
