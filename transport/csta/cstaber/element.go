package cstaber

import "fmt"

// Limits of a message.
const (
	MaxMessage  = 65535 // bytes, without the frame's prefix
	MaxDepth    = 32    // nested elements
	MaxElements = 32768
)

// tag is an element's class, in the two highest bits, and number. 0 is no tag.
type tag uint32

const (
	application tag = 1 << 30
	context     tag = 2 << 30

	tagBoolean     tag = 1
	tagInteger     tag = 2
	tagBitString   tag = 3
	tagOctetString tag = 4
	tagNull        tag = 5
	tagOID         tag = 6
	tagExternal    tag = 8
	tagEnumerated  tag = 10
	tagSequence    tag = 16
	tagIA5String   tag = 22
	tagTime        tag = 24
)

func (t tag) number() uint32 { return uint32(t) & (1<<30 - 1) }

// SyntaxError is input that is not BER, exceeds a limit, or does not fit its operation.
type SyntaxError struct {
	Offset int
	Reason string
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("csta ber at offset %d: %s", e.Offset, e.Reason)
}

// element locates one tag, length and content in a message.
type element struct {
	tag           tag
	constructed   bool
	start         int32
	content, stop int32 // stop excludes an end-of-contents marker
	end           int32
}

type bytestring interface{ ~string | ~[]byte }

// read locates the element at s[at:limit]. depth elements are open around it.
func (e *element) read(s string, at, limit int32, depth int) *SyntaxError {
	return readElement(e, s, at, limit, depth)
}

func readElement[S bytestring](e *element, s S, at, limit int32, depth int) *SyntaxError {
	if depth > MaxDepth {
		return &SyntaxError{int(at), "elements are nested too deeply"}
	}
	if limit-at < 2 {
		return &SyntaxError{int(at), "an element is incomplete"}
	}
	first, i := s[at], at+1
	number := tag(first & 0x1f)
	if number == 0x1f {
		number = 0
		for more := true; more; i++ {
			if i+1 >= limit || i-at > 4 {
				return &SyntaxError{int(at), "a tag is incomplete or too long"}
			}
			number, more = number<<7|tag(s[i]&0x7f), s[i] >= 0x80
		}
	}
	e.tag, e.constructed, e.start = tag(first>>6)<<30|number, first&0x20 != 0, at
	if e.tag == 0 {
		return &SyntaxError{int(at), "an end-of-contents marker is misplaced"}
	}
	length := int32(s[i])
	i++
	switch {
	case length == 0x80:
		if !e.constructed {
			return &SyntaxError{int(at), "a primitive element has an indefinite length"}
		}
		for e.content = i; limit-i < 2 || s[i] != 0 || s[i+1] != 0; {
			var child element
			if err := readElement(&child, s, i, limit, depth+1); err != nil {
				return err
			}
			i = child.end
		}
		e.stop, e.end = i, i+2
		return nil
	case length > 0x80:
		last := i + length&0x7f
		if last > limit || length == 0xff {
			return &SyntaxError{int(at), "a length is incomplete"}
		}
		for length = 0; i < last && length <= limit; i++ {
			length = length<<8 | int32(s[i])
		}
	}
	if length > limit-i {
		return &SyntaxError{int(at), "an element is longer than its parent"}
	}
	e.content, e.stop, e.end = i, i+length, i+length
	return nil
}

// FirstOctetString returns the content of the first OCTET STRING with its own tag in a message, at any depth.
func FirstOctetString(message []byte) (content string, ok bool) {
	var e element
	for at, limit := int32(0), int32(min(len(message), MaxMessage)); at < limit; {
		switch {
		case message[at] == 0: // of an end-of-contents marker
			at++
		case readElement(&e, message, at, limit, 0) != nil:
			return "", false
		case e.constructed:
			at = e.content
		case e.tag == tagOctetString:
			return string(message[e.content:e.stop]), true
		default:
			at = e.end
		}
	}
	return "", false
}

// integerOf reads the content of an INTEGER.
func integerOf[S bytestring](s S) (n int64, ok bool) {
	if len(s) == 0 || len(s) > 8 {
		return 0, false
	}
	n = int64(int8(s[0]))
	for i := 1; i < len(s); i++ {
		n = n<<8 | int64(s[i])
	}
	return n, true
}

// bitsOf reads the first 64 bits of a BIT STRING's content. Its first bit becomes the lowest.
func bitsOf(s string) (set uint64) {
	for i := 0; len(s) > 1 && i < min(8*(len(s)-1)-int(s[0]&7), 64); i++ {
		set |= uint64(s[1+i/8]>>(7-i%8)&1) << i
	}
	return set
}

// writer appends elements, with definite and minimal lengths.
type writer struct {
	b       []byte
	numbers bool   // name devices by number
	typed   bool   // see Endpoint.TypedNumbers
	missing string // the first required parameter that had no value
}

func (w *writer) tag(t tag, constructed bool) {
	first, n := byte(t>>30)<<6, t.number()
	if constructed {
		first |= 0x20
	}
	if n < 0x1f {
		w.b = append(w.b, first|byte(n))
		return
	}
	w.b = append(w.b, first|0x1f)
	for shift := 21; shift > 0; shift -= 7 {
		if n>>shift != 0 {
			w.b = append(w.b, byte(n>>shift)|0x80)
		}
	}
	w.b = append(w.b, byte(n&0x7f))
}

// begin starts an element, and returns the position that end needs.
func (w *writer) begin(t tag, constructed bool) int {
	if first := byte(t>>30)<<6 | byte(t); t.number() >= 0x1f {
		w.tag(t, constructed)
		w.b = append(w.b, 0)
	} else if constructed {
		w.b = append(w.b, first|0x20, 0)
	} else {
		w.b = append(w.b, first, 0)
	}
	return len(w.b)
}

// end sets the length of the element whose content starts at the position.
func (w *writer) end(at int) {
	if n := len(w.b) - at; n < 0x80 {
		w.b[at-1] = byte(n)
	} else {
		w.endLong(at)
	}
}

func (w *writer) endLong(at int) {
	n, size := len(w.b)-at, 1
	for n>>(8*size) != 0 {
		size++
	}
	w.b = append(w.b, make([]byte, size)...)
	copy(w.b[at+size:], w.b[at:at+n])
	w.b[at-1] = 0x80 | byte(size)
	for i := range size {
		w.b[at+i] = byte(n >> (8 * (size - 1 - i)))
	}
}

func (w *writer) primitive(t tag, content string) {
	at := w.begin(t, false)
	w.b = append(w.b, content...)
	w.end(at)
}

func (w *writer) integer(t tag, n int64) {
	at := w.begin(t, false)
	w.b = appendInteger(w.b, n)
	w.end(at)
}

func appendInteger(b []byte, n int64) []byte {
	size := 1
	for rest := n >> 7; rest != 0 && rest != -1; rest >>= 8 {
		size++
	}
	for size--; size >= 0; size-- {
		b = append(b, byte(n>>(8*size)))
	}
	return b
}

// bits writes a BIT STRING of the given length.
func (w *writer) bits(t tag, set uint64, length int) {
	at := w.begin(t, false)
	w.b = append(append(w.b, byte(-length&7)), make([]byte, (length+7)/8)...)
	for i := range length {
		w.b[at+1+i/8] |= byte(set>>i&1) << (7 - i%8)
	}
	w.end(at)
}

func (w *writer) lacks(parameter string) {
	if w.missing == "" {
		w.missing = parameter
	}
}
