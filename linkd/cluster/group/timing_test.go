package group

import (
	"strings"
	"testing"
	"time"
)

func TestAdvice(t *testing.T) {
	for stall, want := range map[time.Duration]string{
		50 * time.Millisecond: "network", 400 * time.Millisecond: `"metro"`, 800 * time.Millisecond: `"wan"`, 3 * time.Second: "longer than any",
	} {
		if got := timings["lan"].Advice(stall); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", stall, got, want)
		}
	}
}
