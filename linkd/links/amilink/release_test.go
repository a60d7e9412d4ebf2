package amilink

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// digest is a checksum of the facts and notes that a recording produces at feature level 12.
func digest(t *testing.T, name string) string {
	events, _, _ := recorded(t, name)
	p, sum := draw(before(t), everybody, nobody), sha256.New()
	p.Emit = func(f *fsmpb.Fact) {
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(f)
		if err != nil {
			t.Fatal(err)
		}
		sum.Write(b)
	}
	for _, m := range events {
		p.Take(m)
		fmt.Fprintln(sum, p.Notes())
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// During a rolling upgrade, nodes of both releases must derive the same facts and read each other's
// checkpoints. The checksums were made by the driver of release 0.12, and never change.
func TestLevel12HasTheFactsAndNotesOfItsRelease(t *testing.T) {
	text, err := os.ReadFile("testdata/level12.sums")
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range words(string(text)) {
		name, want, _ := strings.Cut(line, " ")
		if got := digest(t, name); got != want {
			t.Errorf("%s: checksum %s, want %s", name, got, want)
		}
	}
}
