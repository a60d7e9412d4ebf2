package relay

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/markup"
)

// Message is a template with the values that were cut out of it.
type Message struct {
	Name    string // local name of the root element
	Text    []byte
	Calls   []string // distinct call IDs, in the order of their placeholders
	Secrets []byte   // nil: the message has no secret value
	Monitor string   // monitorCrossRefID
	// Handles are the registrations and cross references that pass unchanged, as "element=value".
	Handles []string
	Last    bool // it is the last segment
}

// Secrecy says which values are cut out as secret.
type Secrecy int

const (
	// KeepSecrets is for messages that are never stored.
	KeepSecrets Secrecy = iota
	// CutSecrets cuts out passwords, authorisation codes, and DTMF and collected digits.
	CutSecrets
	// CutDialled also cuts out dialled digits: after the answer they are DTMF.
	CutDialled
)

// role is how an element outside private data is treated.
type role uint8

const (
	plain role = iota
	opaque
	secret
	dialled
	call
	monitor
	route
	registration
	timeout
	last
)

type element struct {
	role role
	tag  int // index into tags, plus 1; 0: it has none
}

// SecretElements hold values that must not be stored or traced.
var SecretElements = []string{
	"password", "agentPassword", "authCode", "authorisationCode", "authorizationCode", "securityInfo",
	"charactersToSend", "digitGeneratedList", "digitsData", "digitsDetected", "digit", "digits", "dtmfDigit", "dTMFDigit", "ioData",
}

var elements = func() map[string]element {
	all := map[string]element{
		"privateData": {role: opaque}, "private": {role: opaque}, "dialingSequence": {role: dialled},
		"callID": {role: call}, "monitorCrossRefID": {role: monitor}, "crossRefIdentifier": {role: route},
		"routeRegisterReqID": {role: registration}, "replyTimeout": {role: timeout}, "lastSegment": {role: last},
	}
	for _, name := range SecretElements {
		all[name] = element{role: secret}
	}
	for i, name := range tags {
		all[name] = element{all[name].role, i + 1}
	}
	return all
}()

// IsRouting reports whether a message belongs to a routing dialogue.
func IsRouting(name string) bool {
	switch name {
	case "RouteRequest", "ReRoute", "RouteUsed", "RouteSelect", "RouteReject", "RouteEnd":
		return true
	}
	return false
}

// isHandle recognises registrations and cross references by the standard's naming, so that
// vendors' services which follow it work too.
func isHandle(name string) bool {
	return strings.HasSuffix(name, "ID") && name != "sysStatRegisterID" &&
		(strings.HasSuffix(name, "CrossRefID") || strings.HasSuffix(name, "RegisterID") || strings.HasSuffix(name, "RegisterReqID"))
}

// Cutter makes templates, on one goroutine. The zero Cutter is ready.
type Cutter struct {
	Decoder // a BER message that it has just decoded is cut without being parsed again

	// PrivateCall, if set, selects the call IDs that are also cut out of private data.
	PrivateCall func(id string) bool
	// Handle names a registration or cross reference that is replaced by Values.Registration.
	Handle string

	scan    markup.Scanner
	out     []byte
	m       Message
	secrecy Secrecy
}

// Cut makes the template of a frame's body. The error is a *csta.SyntaxError or a *cstaber.SyntaxError.
func (c *Cutter) Cut(body []byte, secrecy Secrecy) (Message, error) {
	if cstaber.Is(body) {
		return c.cutBER(body, secrecy)
	}
	s := &c.scan
	text, _ := csta.Text(body)
	s.Begin(text, csta.MaxElements)
	s.Prolog()
	c.out, c.m, c.secrecy = c.out[:0], Message{Name: s.LocalName()}, secrecy
	if s.Err == nil {
		c.element(false)
	}
	if s.Epilog(); s.Err != nil {
		return Message{}, s.Err
	}
	c.m.Text = bytes.Clone(c.out)
	return c.m, nil
}

// MonitorOf returns the monitorCrossRefID of a message that may be malformed after it; empty if that cannot be read.
func (c *Cutter) MonitorOf(body []byte) string {
	if monitor, _, ok := SumEvent(body); ok || cstaber.Is(body) {
		return monitor
	}
	_, _ = c.Cut(body, CutDialled) // it notes the monitor before it reaches the fault
	return c.m.Monitor
}

// element copies the element whose start tag was read last.
func (c *Cutter) element(private bool) {
	s := &c.scan
	name, local := s.Name(), s.LocalName()
	e := elements[local]
	short := e.tag != 0 && s.Tag.Bare() && len(name) == len(local) && !s.Empty && s.Depth > 0
	if short {
		c.out = append(c.out, markOpen, byte(e.tag-1))
	} else if c.startTag(); s.Empty {
		return
	}
	routing := e.role >= route && IsRouting(c.m.Name)
	switch {
	case private && e.role == call && c.isPrivateCall():
		c.call(c.value())
	case private || e.role == opaque:
		c.content(true)
	case e.role == secret && c.secrecy >= CutSecrets, e.role == dialled && c.secrecy >= CutDialled:
		c.secret()
	case e.role == call:
		c.call(c.value())
	case e.role == monitor && s.Depth == 1:
		c.m.Monitor, c.out = c.value(), append(c.out, markMonitor)
	case e.role == route && routing:
		c.replace(markRoute)
	case e.role == registration && routing:
		c.replace(markRegistration)
	case e.role == timeout && routing:
		c.replace(markTimeout)
	case e.role == last:
		v := c.peek()
		c.m.Last = v == "true" || v == "1"
		c.content(false)
	case e.tag == 0 && isHandle(local):
		c.m.Handles = append(c.m.Handles, local+"="+c.peek())
		if local == c.Handle {
			c.replace(markRegistration)
		} else {
			c.content(false)
		}
	default:
		c.content(false)
	}
	if short {
		c.out = append(c.out, markClose, byte(e.tag-1))
		return
	}
	c.out = append(c.out, "</"...)
	c.name(name)
	c.out = append(c.out, '>')
}

// isPrivateCall reports whether a callID element in private data is to be cut. Some vendors also give
// that name to a whole connection.
func (c *Cutter) isPrivateCall() bool {
	if c.PrivateCall == nil {
		return false
	}
	ahead, leaf := c.scan, true
	id := ahead.MixedText(func(bool) { leaf = false; ahead.Skip() })
	return leaf && id != "" && c.PrivateCall(id)
}

func (c *Cutter) startTag() {
	s := &c.scan
	c.out = append(c.out, '<')
	c.name(s.Name())
	declared := false
	for attrs := s.Attrs(); attrs != ""; {
		var key, value string
		if key, value, attrs = markup.CutAttribute(attrs); key == "" {
			break
		}
		declared = declared || key == "xmlns"
		quote := byte('"')
		if strings.IndexByte(value, quote) >= 0 {
			quote = '\''
		}
		c.out = append(c.out, ' ')
		c.name(key)
		c.out = append(c.out, '=', quote)
		if isEdition(value) && (key == "xmlns" || strings.HasPrefix(key, "xmlns:")) {
			c.out = append(c.out, markNamespace)
		} else {
			c.text(value)
		}
		c.out = append(c.out, quote)
	}
	if s.Depth == 0 && !declared && s.Name() == s.LocalName() { // strict peers reject a message without a namespace
		c.out = append(append(c.out, ` xmlns="`...), markNamespace, '"')
	}
	if s.Empty {
		c.out = append(c.out, '/')
	}
	c.out = append(c.out, '>')
}

// isEdition reports whether a namespace is that of an edition. A vendor's namespace that merely
// starts with one is not.
func isEdition(namespace string) bool {
	e, ok := csta.ParseEdition(namespace)
	return ok && e.Namespace() == namespace
}

func (c *Cutter) content(private bool) {
	s := &c.scan
	if !s.Enter() {
		return
	}
	for {
		switch piece, run := s.Piece(); piece {
		case markup.End:
			return
		case markup.Text:
			c.text(run)
		case markup.CDATA:
			c.out = new(writer).text(c.out, run)
		case markup.Start:
			c.element(private)
		}
	}
}

// text copies character data. A control character is replaced: XML forbids it, and it would be
// taken for a mark.
func (c *Cutter) text(run string) {
	from := 0
	for i := range len(run) {
		if b := run[i]; b < ' ' && !markup.IsSpace(b) {
			c.out, from = utf8.AppendRune(append(c.out, run[from:i]...), utf8.RuneError), i+1
		}
	}
	c.out = append(c.out, run[from:]...)
}

func (c *Cutter) name(name string) {
	for i := range len(name) {
		if name[i] >= utf8.RuneSelf {
			c.out = append(c.out, markName)
		}
		c.out = append(c.out, name[i])
	}
}

// value consumes the element's content as text.
func (c *Cutter) value() string { return textOf(&c.scan) }

// peek is value without consuming it.
func (c *Cutter) peek() string {
	ahead := c.scan
	return textOf(&ahead)
}

func textOf(s *markup.Scanner) string {
	if v, ok := s.PlainText(); ok {
		return v
	}
	return s.MixedText(func(bool) { s.Enter() })
}

func (c *Cutter) replace(mark byte) {
	c.scan.Skip()
	c.out = append(c.out, mark)
}

func (c *Cutter) call(id string) {
	if id == "" {
		return
	}
	i := slices.Index(c.m.Calls, id)
	if i < 0 {
		i, c.m.Calls = len(c.m.Calls), append(c.m.Calls, id)
	}
	c.out = binary.AppendUvarint(append(c.out, markCall), uint64(i))
}

// secret moves the element's content into the message's secrets.
func (c *Cutter) secret() {
	start := len(c.out)
	c.content(true)
	c.m.Secrets = append(binary.AppendUvarint(c.m.Secrets, uint64(len(c.out)-start)), c.out[start:]...)
	c.out = append(c.out[:start], markSecret)
}
