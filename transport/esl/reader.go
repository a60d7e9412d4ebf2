package esl

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Limits of a message.
const (
	maxHead = 16 << 10
	maxBody = 64 << 20 // the list of 30,000 channels has about half of that
	// maxSkipped is the length beyond which a body is taken for wrong framing.
	maxSkipped = 1 << 30
	// keptBuffer is the largest buffer that is used again.
	keptBuffer = 1 << 20
)

// The content types that a client interprets.
const (
	typeGreeting   = "auth/request"
	typeRejection  = "text/rude-rejection"
	typeReply      = "command/reply"
	typeResponse   = "api/response"
	typeEvent      = "text/event-plain"
	typeDisconnect = "text/disconnect-notice"
)

var errMalformed = errors.New("malformed event socket message")

// ErrTooLong fails a command whose output exceeds the limit of a message.
var ErrTooLong = errors.New("FreeSWITCH's response is too long")

// message is one frame. Its body is valid until the next read.
type message struct {
	contentType, replyText string
	body                   []byte
	// cut is true if body is only the start. That has all the headers of an event.
	cut bool
}

type reader struct {
	in   *bufio.Reader
	body bytes.Buffer
}

func newReader(r io.Reader) *reader { return &reader{in: bufio.NewReaderSize(r, maxHead)} }

// read returns the next message. After an error the stream has no usable position.
func (r *reader) read() (message, error) {
	m, length, err := r.readHead()
	if err != nil {
		return m, err
	}
	if r.body.Reset(); r.body.Cap() > keptBuffer {
		r.body = bytes.Buffer{}
	}
	// The buffer grows with the bytes that arrive, not with the announced length.
	_, err = io.CopyN(&r.body, r.in, min(length, maxBody))
	if m.cut = length > maxBody; m.cut && err == nil {
		_, err = r.in.Discard(int(length - maxBody))
	}
	if err == io.EOF {
		return m, io.ErrUnexpectedEOF
	} else if err != nil {
		return m, err
	}
	m.body = r.body.Bytes()
	return m, nil
}

func (r *reader) readHead() (m message, length int64, err error) {
	for size := 0; ; {
		line, err := r.in.ReadSlice('\n')
		switch {
		case size+len(line) >= maxHead:
			return m, 0, fmt.Errorf("%w: its headers exceed %d bytes", errMalformed, maxHead)
		case err == io.EOF && size+len(line) > 0:
			return m, 0, io.ErrUnexpectedEOF
		case err != nil:
			return m, 0, err
		}
		text := strings.TrimRight(string(line), "\r\n")
		if text == "" && size > 0 {
			return m, length, nil
		} else if text == "" {
			continue
		}
		size += len(line)
		name, value, ok := strings.Cut(text, ":")
		switch value = strings.TrimSpace(value); {
		case !ok:
			return m, 0, fmt.Errorf("%w: %.60q is no header", errMalformed, text)
		case name == "Content-Type":
			m.contentType = value
		case name == "Reply-Text":
			m.replyText = value
		case name == "Content-Length":
			if length, err = strconv.ParseInt(value, 10, 64); err != nil || length < 0 || length > maxSkipped {
				return m, 0, fmt.Errorf("%w: Content-Length %.20q is not between 0 and %d", errMalformed, value, maxSkipped)
			}
		}
	}
}
