package asterisk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/trace"
)

// In what was recorded numbers outside, names and variables are hidden.
func TestSaidHides(t *testing.T) {
	own := trace.Mask{Own: func(id string) string {
		if len(id) == 4 {
			return id
		}
		return ""
	}}
	files, err := filepath.Glob(recordings + "*.txt")
	if err != nil {
		t.Fatal(err)
	}
	read := 0
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		for m := range strings.SplitSeq(string(text), "\r\n\r\n") {
			if !strings.HasPrefix(m, "Event: ") {
				continue
			}
			read++
			x := traceDecoder.Read([]byte(m))
			shown := fmt.Sprint(x.Line(own))
			for _, f := range x.Fields {
				shown += "\n" + own.Show(f)
			}
			for _, secret := range []string{"5550100", "Phone 1", "Agent A", "lunch"} {
				if strings.Contains(shown, secret) {
					t.Fatalf("%s shows %s:\n%s", f, secret, shown)
				}
			}
		}
	}
	if read < 500 {
		t.Errorf("%d events only", read)
	}
	secret := traceDecoder.Read([]byte("Event: VarSet\r\nChannel: none\r\nVariable: PIN\r\nValue: 4711"))
	if line := fmt.Sprint(secret.Line(own)); secret.Name != "VarSet" || strings.Contains(line, "4711") {
		t.Errorf("%s", line)
	}
}
