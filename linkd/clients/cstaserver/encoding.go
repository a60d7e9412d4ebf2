package cstaserver

import (
	"bufio"
	"bytes"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// A listener cannot adapt to its client's encoding, because in XML the server sends first, and in BER the
// client does. It records a mismatch for status instead.

// associationWait is how long a client of a BER listener may be silent before it seems to await a greeting.
const associationWait = 1500 * time.Millisecond

// readFirst reads the client's first message, and records whether its encoding is the listener's.
func (r *reader) readFirst(from *bufio.Reader) (any, error) {
	if r.ber != nil {
		silence := time.AfterFunc(associationWait, func() {
			r.k.Recorder().WrongEncoding(activity.Encoding{Name: relay.XML, Guessed: true})
		})
		defer silence.Stop()
	}
	message, err := r.Read(from)
	if needs, differs := encodingOf(err); differs {
		r.k.Recorder().WrongEncoding(needs)
	}
	if err == nil {
		r.k.Recorder().RightEncoding()
	}
	return message, err
}

// encodingOf returns the encoding of a frame that was rejected, if it has a known one.
func encodingOf(err error) (e activity.Encoding, known bool) {
	var start []byte
	if notXML, ok := errors.AsType[*csta.FrameError](err); ok {
		start = notXML.Header[:]
	}
	if notBER, ok := errors.AsType[*cstaber.FrameError](err); ok {
		start = notBER.Start
		if bytes.HasPrefix(start, []byte{0, 0}) { // the format indicator of ECMA-323
			return activity.Encoding{Name: relay.XML}, true
		}
	}
	framing, known := cstaber.Detect(start)
	return activity.Encoding{Name: relay.BER, Framing: string(framing)}, known
}
