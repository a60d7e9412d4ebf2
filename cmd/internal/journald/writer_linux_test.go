package journald

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/operator/logbook"
)

func TestOnlyLinesForTheJournalHavePriorities(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "journal"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	t.Setenv("JOURNAL_STREAM", "0:0")
	fmt.Fprintln(Wrap(f, hclog.Error), "redirected")
	t.Setenv("JOURNAL_STREAM", streamID(f))
	fmt.Fprintln(Wrap(f, hclog.Error), "two\n<7>lines")
	for _, json := range []bool{false, true} {
		log := logbook.NewLogger(hclog.LoggerOptions{Output: Wrap(f, hclog.Warn), Level: hclog.Debug, JSONFormat: json})
		for level := hclog.Debug; level <= hclog.Error; level++ {
			log.Named("part").Log(level, "text")
		}
		<-log.Flushed()
	}
	text, _ := os.ReadFile(f.Name())
	got := fmt.Sprintf("%s", regexp.MustCompile(`(?m)^...`).FindAll(text, -1))
	if want := "[red <3> <3> <7> <6> <4> <3> <7> <6> <4> <3>]"; got != want {
		t.Errorf("the lines start with %s, want %s", got, want)
	}
}
