package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestVirtualTestsAreFoundThroughHelpers(t *testing.T) {
	dir := t.TempDir()
	source := `package p
func Run(t *T)            { synctest.Test(t, nil) }
func (c *cases) play()    { Run(c.t) }
func TestDirect(t *T)     { testbed.Run(t, nil) }
func TestIndirect(t *T)   { t.Run("", func(*T) { cases{}.play() }) }
func TestOnRealTime(t *T) { t.Run("", nil) }`
	if err := os.WriteFile(filepath.Join(dir, "p_test.go"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := virtualTests(dir); err != nil || !slices.Equal(got, []string{"TestDirect", "TestIndirect"}) {
		t.Errorf("found %v, %v", got, err)
	}
}

func TestRepetitionEndsAtTheFirstLimitOrFailure(t *testing.T) {
	for _, c := range []struct {
		each          time.Duration
		failsAt, want int
	}{{time.Millisecond, 0, 200}, {time.Second, 0, 60}, {time.Hour, 0, 1}, {time.Second, 3, 1}} {
		synctest.Test(t, func(t *testing.T) {
			runs := 0
			passes, err := limits{200, time.Minute}.repeat(func(count int, _ time.Duration) error {
				time.Sleep(time.Duration(count) * c.each)
				if runs += count; c.failsAt > 0 && runs >= c.failsAt {
					return errors.New("failed")
				}
				return nil
			})
			if passes != c.want || (err != nil) != (c.failsAt > 0) {
				t.Errorf("%+v: %d passes, %v", c, passes, err)
			}
		})
	}
}
