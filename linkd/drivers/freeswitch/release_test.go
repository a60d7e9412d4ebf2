package freeswitch

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/esl"
	"google.golang.org/protobuf/proto"
)

// parseEvents returns the events of a recording, without its marks.
func parseEvents(r recording) (events []esl.Event) {
	kept := esl.NewHeaders(slices.Concat(headers, variables("ticket"))...)
	for _, item := range r.Stream {
		if header(item, "Event-Name") != "" {
			events = append(events, kept.Parse([]byte(item+"\n")))
		}
	}
	return events
}

func modelOf(k *cluster, domain string) *pbxModel {
	return newModel(newTenant(k, &Settings{Domain: domain, Context: domain, Variables: "ticket"}))
}

// During a rolling upgrade, nodes of both releases must derive the same facts and read each other's
// checkpoints. The checksums were made by each release's own driver, and never change.
func TestClosedLevelsHaveTheFactsAndNotesOfTheirReleases(t *testing.T) {
	for level := uint32(fsm.OldestLevel); level < fsm.MaxLevel; level++ {
		compareWithRelease(t, level)
	}
}

func compareWithRelease(t *testing.T, level uint32) {
	text, err := os.ReadFile(fmt.Sprintf("testdata/level%d.sums", level))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		flow, want, _ := strings.Cut(strings.TrimSpace(line), " ")
		name, domain, _ := strings.Cut(flow, "@")
		k := newCluster()
		k.level = level
		p, sum := modelOf(k, domain), sha256.New()
		p.Emit = func(f *fsmpb.Fact) {
			b, err := proto.MarshalOptions{Deterministic: true}.Marshal(f)
			if err != nil {
				t.Fatal(err)
			}
			sum.Write(b)
		}
		for _, e := range parseEvents(load(t, name)) {
			p.Take(e)
			fmt.Fprintln(sum, p.Notes())
		}
		if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != want {
			t.Errorf("level %d, %s: checksum %s, want %s", level, flow, got, want)
		}
	}
}
