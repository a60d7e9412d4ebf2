package ged188

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
)

// Sizes of a frame in octets.
const (
	HeaderLen = 8     // length of what follows, message type
	MaxFrame  = 12500 // header included
)

// tlsHello is how a TLS connection begins: a handshake of version 3.
const tlsHello = 0x1603

// ReadFrame reads a message's type and body. The body is read into buf, which grows as needed.
// After an *Error the stream can't be read any further: there is nothing to find the next
// message by.
func ReadFrame(r *bufio.Reader, buf []byte) (Type, []byte, error) {
	head, err := r.Peek(HeaderLen)
	if err != nil {
		if err == io.EOF && len(head) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return 0, nil, err
	}
	length, t := binary.BigEndian.Uint32(head), Type(binary.BigEndian.Uint32(head[4:]))
	if length>>16 == tlsHello {
		return 0, nil, &Error{Status: BadMessageFormat, Text: "the client uses TLS, but the listener has no tls block"}
	}
	if length > MaxFrame-HeaderLen {
		return 0, nil, &Error{Status: BadMessageFormat, Text: fmt.Sprintf("a message of %d octets exceeds the limit of %d: check the client's byte order", length, MaxFrame)}
	}
	_, _ = r.Discard(HeaderLen)
	if cap(buf) < int(length) {
		buf = make([]byte, length)
	}
	buf = buf[:length]
	if _, err := io.ReadFull(r, buf); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return 0, nil, err
	}
	return t, buf, nil
}
