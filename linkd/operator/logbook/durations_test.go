package logbook

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestJSONHasDurationsAsNumberAndText(t *testing.T) {
	for json, want := range map[bool]string{
		true:  `"limit":5000000000,"limit_text":"5s","peer":"n2","took":1500000,"took_text":"1.5ms"}`,
		false: "slow: limit=5s took=1.5ms peer=n2",
	} {
		var out strings.Builder
		log := NewLogger(hclog.LoggerOptions{JSONFormat: json, Output: &out})
		book := New(log)
		log.Named("disk").With("limit", 5*time.Second).Warn("slow", "took", 1500*time.Microsecond, "peer", "n2")
		<-log.Flushed()
		if !strings.HasSuffix(out.String(), want+"\n") {
			t.Errorf("got %s, want it to end in %s", &out, want)
		}
		if pairs := book.Last()[0].Pairs; len(pairs) != 3 {
			t.Errorf("the support bundle would have %v", pairs)
		}
	}
}
