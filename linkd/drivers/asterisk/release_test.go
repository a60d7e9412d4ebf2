package asterisk

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
	"google.golang.org/protobuf/proto"
)

// digest is a checksum of the facts and notes that a recording produces at a feature level.
func digest(t *testing.T, name string, level uint32) string {
	var events []*ami.Message
	names := everybody
	names.Level, names.Scope = func() uint32 { return level }, scope{}
	if strings.Contains(name, "@") {
		events, names = neighbourFlow(t, name, level)
	} else if flow, ok := strings.CutPrefix(name, "records/"); ok {
		events = recordFlow(t, flow)
	} else {
		events, _, _ = recorded(t, name)
	}
	p, sum := loadModel(before(t), names, nobody), sha256.New()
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
// checkpoints. The checksums were made by each release's own driver, and never change.
func TestClosedLevelsHaveTheFactsAndNotesOfTheirReleases(t *testing.T) {
	for level := uint32(fsm.OldestLevel); level < fsm.MaxLevel; level++ {
		text, err := os.ReadFile(fmt.Sprintf("testdata/level%d.sums", level))
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range words(string(text)) {
			name, want, _ := strings.Cut(line, " ")
			if got := digest(t, name, level); got != want {
				t.Errorf("level %d, %s: checksum %s, want %s", level, name, got, want)
			}
		}
	}
}
