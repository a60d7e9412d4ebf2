package esl

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
)

const frames = "Content-Type: auth/request\n\n\n" +
	"Content-Type: command/reply\r\nReply-Text: +OK accepted\r\n\r\n" +
	"Content-Length: 5\nContent-Type: api/response\n\na\n\nb\n"

func TestReaderSplitsFrames(t *testing.T) {
	r := newReader(iotest.OneByteReader(strings.NewReader(frames)))
	for _, want := range []string{"auth/request||", "command/reply|+OK accepted|", "api/response||a\n\nb\n"} {
		if m, err := r.read(); err != nil || m.contentType+"|"+m.replyText+"|"+string(m.body) != want {
			t.Fatalf("read %+v, %v; want %q", m, err, want)
		}
	}
	if _, err := r.read(); err != io.EOF {
		t.Errorf("at the end: %v", err)
	}
}

func TestReaderRejectsMalformedFrames(t *testing.T) {
	for text, want := range map[string]error{
		"Content-Length: -1\n\n":                  errMalformed,
		"Content-Length: 99999999999\n\n":         errMalformed,
		"Asterisk Call Manager/9.0.0\r\n":         errMalformed,
		strings.Repeat("A: b\n", maxHead):         errMalformed,
		strings.Repeat("A", 2*maxHead):            errMalformed,
		"Content-Length: 60000000\n\nshort":       io.ErrUnexpectedEOF,
		"Content-Type: api/response\nContent-Len": io.ErrUnexpectedEOF,
	} {
		r := newReader(strings.NewReader(text))
		if _, err := r.read(); !errors.Is(err, want) || r.body.Cap() > keptBuffer {
			t.Errorf("%.40q: %v with a buffer of %d bytes, want %v", text, err, r.body.Cap(), want)
		}
	}
}

func TestEventKeepsOnlySelectedHeaders(t *testing.T) {
	text := "Event-Name: CUSTOM\nEvent-Subclass: sofia%3A%3Aregister\nName: Zo%C3%AB%0AFake%3A%20+1 100%\nEmpty: _undef_\nvariable_secret: x\nContent-Length: 4\n\n+OK\n"
	want := Event{"Event-Name": "CUSTOM", "Event-Subclass": "sofia::register", "Name": "Zoë\nFake: +1 100%", Body: "+OK\n"}
	if got := NewHeaders("Name", "Empty", "Fake", Body).Parse([]byte(text)); !maps.Equal(got, want) || got.Name() != "sofia::register" {
		t.Errorf("got %q", got)
	}
}

func FuzzReader(f *testing.F) {
	f.Add([]byte(frames))
	f.Add([]byte("Content-Length: 23\nContent-Type: text/event-plain\n\nName: a%2\nName: %zz\n\nxy"))
	headers := NewHeaders("Name", Body)
	f.Fuzz(func(t *testing.T, stream []byte) {
		r, total := newReader(bytes.NewReader(stream)), 0
		for m, err := r.read(); err == nil; m, err = r.read() {
			if total += len(m.body); total > len(stream) {
				t.Fatalf("bodies of %d bytes in a stream of %d", total, len(stream))
			}
			for name, value := range headers.Parse(m.body) {
				if headers[name] == "" || len(value) > len(m.body) {
					t.Fatalf("header %q: %q", name, value)
				}
			}
			Table(string(m.body))
			Contact(string(m.body))
			Unroutable(string(m.body), "101")
		}
	})
}

func TestTooLongOutputFailsOnlyItsCommand(t *testing.T) {
	head := "Content-Type: api/response\nContent-Length: " + strconv.Itoa(maxBody+1) + "\n\n"
	r := newReader(io.MultiReader(strings.NewReader(head), bytes.NewReader(make([]byte, maxBody+1)),
		strings.NewReader("Content-Type: api/response\nContent-Length: 3\n\n+OK")))
	for _, want := range []error{ErrTooLong, nil} {
		m, err := r.read()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := m.result(m.body); !errors.Is(err, want) {
			t.Errorf("the command ends with %v, want %v", err, want)
		}
	}
}
