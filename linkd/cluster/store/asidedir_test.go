package store

import (
	"testing"
	"time"
)

func TestDataSetAsideTwiceInASecondStayApart(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	first, err := newAsideDir(dir, now)
	if err != nil {
		t.Fatal(err)
	}
	if second, err := newAsideDir(dir, now); err != nil || second == first {
		t.Errorf("after %s came %s: %v", first, second, err)
	}
}
