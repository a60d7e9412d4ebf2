package ami

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

// messages reads all of a text, whatever comes.
func messages(t *testing.T, text string) (all []*Message, last error) {
	t.Helper()
	for r := NewReader(strings.NewReader(text)); ; {
		m, err := r.Read()
		switch {
		case errors.Is(err, ErrTooLong):
			last = err
		case err != nil:
			return all, errors.Join(last, err)
		default:
			all = append(all, m)
		}
	}
}

func TestMessage(t *testing.T) {
	all, err := messages(t, "Event: OriginateResponse\r\nTimestamp: 1797494365.000042\r\nActionID: a23\r\nResponse: Failure\r\nExten: \r\nConnectedLineNum: <unknown>\r\n"+
		"DestUniqueId: 17.5\r\nVariable: a=1\r\nVariable: b=2\r\n\r\n\r\nResponse: Error\r\nMessage: No such channel\r\n\r\n")
	if len(all) != 2 || !errors.Is(err, io.EOF) {
		t.Fatalf("%d messages, %v", len(all), err)
	}
	m := all[0]
	if m.Event() != "OriginateResponse" || m.Response() != "" || m.Get("Response") != "Failure" {
		t.Errorf("an event with a header Response is taken for a response: %+v", m)
	}
	if m.Get("Exten") != "" || m.Get("ConnectedLineNum") != "" || m.Get("DestUniqueid") != "17.5" || m.Get("Variable") != "a=1" {
		t.Errorf("headers: %+v", m.Headers)
	}
	if want := time.Unix(1797494365, 42000); !m.Time().Equal(want) {
		t.Errorf("time %v, want %v", m.Time(), want)
	}
	if all[1].Response() != "Error" || !all[1].Time().IsZero() {
		t.Errorf("%+v", all[1])
	}
}

// What is too long is passed over, and what is cut off in the middle is no message.
func TestReaderBounds(t *testing.T) {
	long := "Event: A\r\nX: " + strings.Repeat("x", 100<<10) + "\r\n\r\n"
	many := "Event: B\r\n" + strings.Repeat("V: 1\r\n", 2000) + "\r\n"
	all, err := messages(t, long+many+"Event: C\r\n\r\nEvent: D\r\nHalf")
	if len(all) != 1 || all[0].Event() != "C" || !errors.Is(err, ErrTooLong) || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("%+v, %v", all, err)
	}
}

// Every stream that was recorded is read whole, in whatever pieces it comes.
func TestRecorded(t *testing.T) {
	const dir = "testdata/asterisk-22.10/"
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	events := 0
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), ".txt") {
			continue
		}
		text, err := os.ReadFile(dir + f.Name())
		if err != nil {
			t.Fatal(err)
		}
		want := strings.Count("\n"+string(text), "\nEvent: ")
		for r := NewReader(iotest.HalfReader(strings.NewReader(string(text)))); ; {
			m, err := r.Read()
			if err == io.EOF {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", f.Name(), err)
			}
			if m.Event() != "" {
				want--
				events++
			}
		}
		if want != 0 {
			t.Errorf("%s: %d events are missing", f.Name(), want)
		}
	}
	if events < 500 {
		t.Errorf("%d events only", events)
	}
}

func TestAction(t *testing.T) {
	text, err := NewAction("Hangup", "Channel", "17.5", "Cause", "16", "Reason", "").Append(nil, "a1")
	if want := "Action: Hangup\r\nActionID: a1\r\nChannel: 17.5\r\nCause: 16\r\n\r\n"; string(text) != want || err != nil {
		t.Errorf("%q, %v", text, err)
	}
	for _, bad := range []string{"1\r\nAction: Command", "1\n", strings.Repeat("1", 1024)} {
		if text, err := NewAction("Originate", "Exten", bad).Append(nil, "a1"); err == nil || !strings.Contains(err.Error(), "Exten") {
			t.Errorf("%.20q was written: %q, %v", bad, text, err)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add("Event: A\r\nB: c\r\n\r\nResponse: Success\r\n\r\n")
	f.Add("\r\n\r\n: \r\nx\r\n\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		all, _ := messages(t, text)
		for _, m := range all {
			_, _, _, _ = m.Event(), m.Response(), m.Time(), m.Get("ActionID")
			if len(m.Headers) == 0 || len(m.Headers) > maxHeaders {
				t.Errorf("%d headers", len(m.Headers))
			}
		}
	})
}

func TestLineThatFillsTheBufferDoesNotEndItsMessage(t *testing.T) {
	r := NewReader(strings.NewReader("Event: A\r\nX: " + strings.Repeat("x", 32<<10-3) + "\r\nY: 1\r\n\r\nEvent: B\r\n\r\n"))
	_, err := r.Read()
	if long, ok := errors.AsType[*TooLongError](err); !ok || long.Part.Event() != "A" || long.Part.Get("Y") != "1" {
		t.Errorf("the long message gives %#v", err)
	}
	if m, err := r.Read(); err != nil || m.Event() != "B" {
		t.Errorf("the next message is %+v, %v", m, err)
	}
}

func TestTooLongResponseFailsItsActionAndARowIsTruncated(t *testing.T) {
	long := "X: " + strings.Repeat("x", 100<<10) + "\r\n"
	stream := "Response: Success\r\nActionID: 1\r\n" + long + "\r\n" +
		"Response: Success\r\nActionID: 2\r\nEventList: start\r\n\r\n" +
		"Event: Row\r\n" + long + "Uniqueid: 7\r\nActionID: 2\r\n\r\n" +
		"Event: Row\r\nActionID: 2\r\n\r\n" +
		"Event: End\r\nActionID: 2\r\nEventList: Complete\r\n\r\n" +
		"Event: Hangup\r\n" + long + "\r\nEvent: Next\r\n\r\n"
	var got []string
	c := &Client{reader: NewReader(strings.NewReader(stream)), asked: make(map[string]*asked)}
	for _, id := range []string{"1", "2"} {
		c.asked[id] = &asked{done: func(a Answer, err error) {
			got = append(got, fmt.Sprintf("%s failed=%t truncated=%d", id, errors.Is(err, ErrTooLong), a.Truncated))
			for _, row := range a.Rows {
				got = append(got, "row"+row.Get("Uniqueid"))
			}
		}}
	}
	_ = c.Run(func(m *Message) { got = append(got, m.Event()) }, func(err error) {
		got = append(got, "lost "+err.(*TooLongError).Part.Event())
	})
	if got, want := strings.Join(got, ", "), "1 failed=true truncated=0, 2 failed=false truncated=1, row7, row, lost Hangup, Next"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
