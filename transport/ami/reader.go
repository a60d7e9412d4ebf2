package ami

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Limits of a message that is read.
const (
	maxMessage = 64 << 10
	maxHeaders = 1024
)

// ErrTooLong is for a message that was passed over: what follows it can be read.
var ErrTooLong = errors.New("an AMI message is too long")

// TooLongError is an ErrTooLong with the headers that were within the limits.
type TooLongError struct{ Part *Message }

func (e *TooLongError) Error() string { return ErrTooLong.Error() }
func (e *TooLongError) Unwrap() error { return ErrTooLong }

// Reader reads messages.
type Reader struct {
	in    *bufio.Reader
	text  []byte
	trace func(text []byte)
}

// NewReader reads messages from a stream, behind its greeting.
func NewReader(r io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(r, 32<<10)} }

// greeting reads the line with which Asterisk begins.
func (r *Reader) greeting() (version string, err error) {
	line, err := r.in.ReadSlice('\n')
	if err != nil {
		return "", fmt.Errorf("read the AMI greeting: %w: the Manager Interface uses port 5038, or 5039 with tls = true", err)
	}
	version, ok := strings.CutPrefix(strings.TrimSpace(string(line)), "Asterisk Call Manager/")
	if !ok {
		return "", fmt.Errorf("read the AMI greeting: %.60q is not from Asterisk: check that the address is that of the Manager Interface", line)
	}
	return version, nil
}

// Read reads the next message. Empty ones, which Asterisk writes behind some errors, don't count.
// After a *TooLongError, the next message can be read.
func (r *Reader) Read() (*Message, error) {
	r.text = r.text[:0]
	for headers, omitted := 0, false; ; {
		line, fits, err := r.readLine()
		switch {
		case err == io.EOF && (len(r.text)+len(line) > 0 || omitted || !fits):
			return nil, io.ErrUnexpectedEOF // cut off in the middle
		case err != nil:
			return nil, err
		}
		end := fits && len(bytes.TrimRight(line, "\r\n")) == 0
		switch {
		case end && omitted:
			part, _ := Parse(string(r.text)) // it is within the limits
			return nil, &TooLongError{part}
		case end && len(r.text) > 0:
			if r.trace != nil {
				r.trace(r.text)
			}
			return Parse(string(r.text))
		case end:
		case !fits, len(r.text)+len(line) > maxMessage, headers+1 == maxHeaders:
			omitted = true
		default:
			r.text = append(r.text, line...)
			headers++
		}
	}
}

// readLine returns the next line, or only its end if it does not fit into the buffer.
func (r *Reader) readLine() (line []byte, fits bool, err error) {
	for fits = true; ; fits = false {
		if line, err = r.in.ReadSlice('\n'); !errors.Is(err, bufio.ErrBufferFull) {
			return line, fits, err
		}
	}
}

// Parse reads the lines of one message. A line without a colon, as old commands print them, is
// a header without a value.
func Parse(text string) (*Message, error) {
	n := strings.Count(text, "\n") + 1
	if n > maxHeaders {
		return nil, ErrTooLong
	}
	m := &Message{Headers: make([]Header, 0, n)}
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if line == "" {
			continue
		}
		key, value, _ := strings.Cut(line, ":")
		m.Headers = append(m.Headers, Header{key, strings.TrimPrefix(value, " ")})
	}
	return m, nil
}
