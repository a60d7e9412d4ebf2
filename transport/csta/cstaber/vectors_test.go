package cstaber

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/csta"
)

var (
	vectorFile = flag.String("vectors", "testdata/vectors.txt", "the vectors to check")
	update     = flag.Bool("update", false, "rewrite the expected results in the vectors; see testdata/README.md")
)

// vector is a message as an independent codec wrote it, as we write it after reading it, and in XML.
// The last two are "-" if package csta has no struct for it.
type vector struct {
	theirs    []byte
	ours, xml string
}

func vectors(t testing.TB) (all []vector) {
	text, err := os.ReadFile(*vectorFile)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		switch mark, rest, _ := strings.Cut(strings.TrimSpace(line), " "); mark {
		case "<":
			all = append(all, vector{theirs: unhex(t, rest)})
		case ">":
			all[len(all)-1].ours = rest
		case "=":
			all[len(all)-1].xml = rest
		}
	}
	return all
}

func unhex(t testing.TB, digits string) []byte {
	b, err := hex.DecodeString(strings.Join(strings.Fields(digits), ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func bare() *Endpoint { return &Endpoint{Framing: FramingNone} }

func convert(t *testing.T, message []byte) (ours, xml string) {
	t.Helper()
	m, err := new(Decoder).Decode(message)
	if err != nil {
		t.Fatalf("%x: %v", message, err)
	}
	if _, unknown := m.(*csta.UnknownMessage); unknown {
		return "-", "-"
	}
	frame, err := bare().Append(nil, 5, m)
	if err != nil {
		t.Fatalf("%x: %v", message, err)
	}
	text, err := csta.Append(nil, m, csta.Ed6)
	if err != nil {
		t.Fatalf("%x: %v", message, err)
	}
	return hex.EncodeToString(frame), string(text)
}

func TestVectors_ReadAndWritten(t *testing.T) {
	var updated bytes.Buffer
	for _, v := range vectors(t) {
		ours, xml := convert(t, v.theirs)
		fmt.Fprintf(&updated, "< %x\n> %s\n= %s\n", v.theirs, ours, xml)
		if !*update && v.xml != "-" && (ours != v.ours || xml != v.xml) {
			t.Errorf("read %x\n got %s\nwant %s\n got %s\nwant %s", v.theirs, xml, v.xml, ours, v.ours)
		}
	}
	if *update {
		if err := os.WriteFile(*vectorFile, updated.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// loosen writes every constructed element with an indefinite length and every primitive one with a long one.
func loosen(dst, s []byte) []byte {
	for e := (element{}); int(e.end) < len(s); {
		_ = readElement(&e, s, e.end, int32(len(s)), 0)
		w, content := writer{b: dst}, s[e.content:e.stop]
		if w.tag(e.tag, e.constructed); e.constructed {
			dst = append(loosen(append(w.b, 0x80), content), 0, 0)
		} else {
			dst = append(append(w.b, 0x83, 0, byte(len(content)>>8), byte(len(content))), content...)
		}
	}
	return dst
}

func TestVectors_IndefiniteAndLongLengths(t *testing.T) {
	for _, v := range vectors(t) {
		// Private data that is not one string keeps its bytes, so it would differ.
		if _, want := convert(t, v.theirs); !strings.Contains(want, "urn:holdline:ber") {
			if _, got := convert(t, loosen(nil, v.theirs)); got != want {
				t.Errorf("got %s\nwant %s", got, want)
			}
		}
	}
}

// In the vectors, call IDs start with CA 11 and secret values with S3CRET.
func TestVectors_TemplatesHoldNoCallIDOrSecret(t *testing.T) {
	calls, secrets := 0, 0
	for _, v := range vectors(t) {
		for _, message := range [][]byte{loosen(nil, v.theirs), v.theirs} {
			cut, err := new(Decoder).Cut(message, true, false)
			if err != nil {
				t.Fatal(err)
			}
			if bytes.Contains(cut.Text, []byte("\xca\x11")) || bytes.Contains(cut.Text, []byte("S3CRET")) {
				t.Errorf("the template of %s holds a call ID or a secret: %q", cut.Name, cut.Text)
			}
			calls, secrets = calls+len(cut.Calls), secrets+len(cut.Secrets)

			var d Decoder
			values := Values{Calls: cut.Calls, Secrets: cut.Secrets, Monitor: cut.Monitor}
			_ = d.parse(message)
			placeholders := map[role]*string{roleRoute: &values.Route, roleRegistration: &values.Registration, roleTimeout: &values.Timeout}
			for i, n := range d.nodes {
				if p := placeholders[n.role]; p != nil {
					*p = d.text(int32(i))
				}
			}
			if strings.Contains(cut.Name, "Monitor") && cut.Monitor != "" && cut.Name != "MonitorStop" {
				continue // never relayed, and some list several monitors
			}
			filled, err := bare().AppendTemplate(nil, 5, cut.Text, &values)
			if err != nil || !bytes.Equal(loosen(nil, argumentOf(filled)), loosen(nil, argumentOf(v.theirs))) {
				t.Errorf("%s: filled %x, %v\nwant %x", cut.Name, filled, err, v.theirs)
			}
			values.Secrets = nil
			if _, err := d.DecodeTemplate(cut.Text, &values); err != nil {
				t.Errorf("%s without its secrets: %v", cut.Name, err)
			}
		}
	}
	if calls == 0 || secrets == 0 {
		t.Errorf("cut %d calls and %d bytes of secrets", calls, secrets)
	}
}

func argumentOf(message []byte) []byte {
	var v envelope
	_ = readEnvelope(&v, message)
	return message[v.argument.start:v.argument.end]
}

func FuzzDecode(f *testing.F) {
	for _, v := range vectors(f) {
		f.Add(v.theirs)
	}
	f.Add(unhex(f, panasonicAARQ))
	f.Add(unhex(f, hiPathAARQ))
	f.Add(loosen(nil, unhex(f, consultation)))
	f.Fuzz(func(t *testing.T, message []byte) {
		var d Decoder
		e := bare()
		Split(message)
		SumEvent(message)
		_, _ = e.AppendTemplate(nil, 1, message, &Values{IDs: []uint64{1}, Secrets: message})
		for _, framing := range []Framing{FramingNone, FramingLength, FramingHiPath} {
			if frame, err := framing.ReadFrame(reader(message), nil); err == nil && !bytes.HasPrefix(message, frame) {
				t.Fatalf("read the frame %x", frame)
			}
		}
		invoke, body := e.Receive(message)
		m, err := d.Decode(body)
		if err != nil {
			if refusal, _ := e.AppendRefusal(nil, body); len(refusal) > 0 {
				if _, err := d.Decode(refusal); err != nil {
					t.Fatalf("the refusal %x is malformed: %v", refusal, err)
				}
			}
			return
		}
		outline, _ := d.Outline(body)
		if _, _, err := csta.Decode(outline); err != nil && len(message) < 1000 && !strings.Contains(err.Error(), "deep") {
			t.Fatalf("the outline %s is malformed: %v", outline, err)
		}
		if frame, err := e.Append(nil, invoke, m); err == nil {
			if _, err := d.Decode(frame); err != nil && !strings.Contains(err.Error(), "deep") {
				t.Fatalf("we wrote %x: %v", frame, err)
			}
		}
		if cut, err := d.Cut(body, true, true); err == nil {
			if _, err := d.DecodeTemplate(cut.Text, &Values{Calls: cut.Calls}); err != nil && err != ErrTooLong {
				t.Fatalf("the filled template is malformed: %v", err)
			}
		}
	})
}
