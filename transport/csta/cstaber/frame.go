package cstaber

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Framing is what precedes each message on a TCP connection.
type Framing string

// The framings. The zero Framing is FramingLength.
const (
	FramingLength Framing = "length" // the message's length in two bytes, big-endian
	FramingHiPath Framing = "hipath" // 0x26, then that length with its highest bit set
	FramingNone   Framing = "none"
)

const hiPathMark = 0x26

// Valid reports whether f is one of the framings, or zero.
func (f Framing) Valid() bool {
	return f == "" || f == FramingLength || f == FramingHiPath || f == FramingNone
}

// Prefix is the number of bytes in front of a message.
func (f Framing) Prefix() int {
	switch f {
	case FramingNone:
		return 0
	case FramingHiPath:
		return 3
	}
	return 2
}

// FrameError is a stream that does not have the expected framing. The connection must be closed.
type FrameError struct {
	Start []byte // the first bytes of what should be a frame
}

// Error names the setting that would fit the peer.
func (e *FrameError) Error() string {
	if f, ok := Detect(e.Start); ok {
		return fmt.Sprintf("the peer sends CSTA in BER with another framing: set framing = %q", f)
	}
	if len(e.Start) >= 2 && e.Start[0] == 0 && e.Start[1] == 0 {
		return `the peer sends CSTA in XML, not BER: set encoding = "xml"`
	}
	return fmt.Sprintf("csta ber frame starting with % x: not an ACSE or ROSE message, or too long", e.Start)
}

// ErrTooLong is a message that does not fit into a frame.
var ErrTooLong = errors.New("the message does not fit into a BER frame")

// Detect guesses the framing from the start of a frame; ok is false if that is not BER.
func Detect(start []byte) (f Framing, ok bool) {
	switch {
	case len(start) >= 4 && start[0] == hiPathMark && start[1] >= 0x80 && Is(start[3:]):
		return FramingHiPath, true
	case len(start) >= 6 && Is(start[2:]) && start[3] == 0x82 && binary.BigEndian.Uint16(start) == binary.BigEndian.Uint16(start[4:])+4:
		return FramingLength, true // so long that its length may look like a tag
	case Is(start):
		return FramingNone, true
	case len(start) >= 3 && Is(start[2:]) && start[0]|start[1] != 0:
		return FramingLength, true
	}
	return "", false
}

// Split takes the first frame off bytes in any framing. message is nil if they do not start with one.
func Split(frames []byte) (message, rest []byte) {
	f, ok := Detect(frames)
	var e element
	if !ok || readElement(&e, frames, int32(f.Prefix()), int32(min(len(frames), f.Prefix()+MaxMessage)), 0) != nil {
		return nil, nil
	}
	return frames[e.start:e.end], frames[e.end:]
}

// ReadFrame reads one frame, with its prefix, into buf[:0]. It returns io.EOF if the stream ends
// between frames, io.ErrUnexpectedEOF if it ends inside one, a *FrameError, or the reader's error.
func (f Framing) ReadFrame(r *bufio.Reader, buf []byte) ([]byte, error) {
	prefix := f.Prefix()
	start, err := r.Peek(prefix + 1)
	if err != nil {
		if err == io.EOF && len(start) > 0 {
			err = io.ErrUnexpectedEOF
		}
		return nil, err
	}
	size := 0
	if prefix > 0 {
		size = int(binary.BigEndian.Uint16(start[prefix-2:]))
	}
	if f == FramingHiPath {
		size -= 0x8000
	}
	if !Is(start[prefix:]) || prefix > 0 && size < 2 || f == FramingHiPath && start[0] != hiPathMark {
		start, _ = r.Peek(min(r.Buffered(), 8))
		return nil, &FrameError{slices.Clone(start)}
	}
	if prefix > 0 {
		return readMore(r, buf[:0], prefix+size)
	}
	return readBare(r, buf[:0])
}

func readMore(r io.Reader, buf []byte, n int) ([]byte, error) {
	at := len(buf)
	buf = slices.Grow(buf, n)[:at+n]
	_, err := io.ReadFull(r, buf[at:])
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return buf, err
}

// maxSkipped is the length beyond which a message without a prefix is taken for wrong framing.
const maxSkipped = 16 << 20

// readBare reads one element. Only its own lengths tell where it ends. It keeps just the first MaxMessage bytes,
// so a longer message is malformed for the caller, and the next one can be read.
func readBare(r *bufio.Reader, buf []byte) (_ []byte, err error) {
	total := 0
	more := func(n int) (last byte) {
		if total += n; err == nil && total > maxSkipped {
			err = &FrameError{}
		}
		for ; n > 0 && err == nil; n-- {
			if last, err = r.ReadByte(); err == io.EOF {
				err = io.ErrUnexpectedEOF
			} else if len(buf) < MaxMessage {
				buf = append(buf, last)
			}
		}
		return last
	}
	for open := 0; err == nil; {
		first := more(1)
		for long := first&0x1f == 0x1f; long; {
			long = more(1) >= 0x80
		}
		switch length := int(more(1)); {
		case length == 0x80:
			open++
		case first == 0 && length == 0:
			open--
		case length > 0x80:
			count := length & 0x7f
			for length = 0; count > 0; count-- {
				length = min(length, maxSkipped>>8)<<8 | int(more(1))
			}
			fallthrough
		default:
			more(length)
		}
		if open == 0 {
			break
		}
	}
	return buf, err
}

// end fills in the prefix of the frame that starts at b[start].
func (f Framing) end(b []byte, start int) ([]byte, error) {
	size := len(b) - start - f.Prefix()
	switch {
	case size > MaxMessage || f == FramingHiPath && size >= 0x8000:
		return b[:start], ErrTooLong
	case f == FramingHiPath:
		b[start] = hiPathMark
		binary.BigEndian.PutUint16(b[start+1:], uint16(size)|0x8000)
	case f != FramingNone:
		binary.BigEndian.PutUint16(b[start:], uint16(size))
	}
	return b, nil
}
