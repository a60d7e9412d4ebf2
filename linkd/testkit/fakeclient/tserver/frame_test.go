package tserver

import (
	"strings"
	"testing"
)

func TestFramesAreRead(t *testing.T) {
	in := frame("0042", `<?xml version="1.0" encoding="UTF-8"?><A xmlns="x"><b> 1 </b><b>2</b><c><d a="b">3</d></c></A>`)
	if head := string(in[:8]); head != "\x00\x00\x00\x660042" {
		t.Errorf("frame begins with %q", head)
	}
	invoke, e, err := readFrame(strings.NewReader(string(in) + "next"))
	if err != nil || invoke != "0042" || e.name() != "A" || len(e.Children) != 3 {
		t.Fatalf("%q %+v: %v", invoke, e, err)
	}
	if b, d, none := e.at("b").text(), e.at("c", "d").text(), e.at("d", "c"); b != "1" || d != "3" || none.name() != "" {
		t.Errorf("%q %q %+v", b, d, none)
	}
	for _, wrong := range []string{"", "<a>", "<a></b>", "<a/><b/>", "<a/>b"} {
		if _, _, err := readFrame(strings.NewReader(string(frame("0001", wrong)))); err == nil {
			t.Errorf("took %q", wrong)
		}
	}
}
