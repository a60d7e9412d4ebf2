package connlimit

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestNotices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := NewNotices(100)
		if !n.Due("10.0.0.1:1", "why") || n.Due("10.0.0.1:2", "why") || !n.Due("10.0.0.1:2", "another why") {
			t.Error("want one line for each host and reason")
		}
		lines := 0
		for i := range 100_000 { // in a minute, each from another host
			if n.Due(fmt.Sprintf("[2001:db8:%x:%x::1]:1", i>>16, i&0xffff), "why") {
				lines++
			}
			time.Sleep(time.Minute / 100_000)
		}
		if lines > 30 {
			t.Errorf("%d lines", lines)
		}
	})
}
