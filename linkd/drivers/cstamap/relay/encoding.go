package relay

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Encodings, as the settings name them. An empty setting is XML.
const (
	XML = "xml"
	BER = "ber"
)

// Endpoint makes the BER side of a connection from its settings; nil if it speaks XML.
func Endpoint(encoding string, framing cstaber.Framing, deviceIDs string) *cstaber.Endpoint {
	if encoding != BER {
		return nil
	}
	return &cstaber.Endpoint{Framing: framing, DeviceNumbers: deviceIDs == "number", TypedNumbers: deviceIDs == "mixed"}
}

// otherProtocols are the first bytes of peers that do not speak plain CSTA, and their remedies.
var otherProtocols = []struct{ start, problem string }{
	{"Content-", `the peer is FreeSWITCH's event socket, not CSTA: set protocol = "freeswitch"`},
	{"Asterisk", `the peer is Asterisk's Manager Interface, not CSTA: set protocol = "asterisk"`},
	{"HTTP/", "the peer is an HTTP server, not CSTA: check the port and protocol"},
	{"SSH-", "the peer speaks SSH, not CSTA: check the port"},
	{"\x15\x03", "the peer expects TLS: set tls = true"},
}

// ExplainFrame adds the remedy to an error of csta.ReadFrame if the peer speaks BER or another known protocol.
func ExplainFrame(err error) error {
	bad, ok := errors.AsType[*csta.FrameError](err)
	if !ok {
		return err
	}
	for _, p := range otherProtocols {
		if bytes.HasPrefix(bad.Header[:], []byte(p.start)) {
			return fmt.Errorf("%s (%w)", p.problem, err)
		}
	}
	if framing, ok := cstaber.Detect(bad.Header[:]); ok {
		return fmt.Errorf("%w; the peer sends CSTA in BER: set encoding = %q and framing = %q", err, BER, framing)
	}
	return err
}

// Decoder reads messages of either encoding, on one goroutine. The zero Decoder is ready.
type Decoder struct {
	xml csta.Decoder
	ber cstaber.Decoder
}

// Decode reads a frame's body. BER has no csta.Info.
func (d *Decoder) Decode(body []byte) (csta.Message, csta.Info, error) {
	if !cstaber.Is(body) {
		return d.xml.Decode(body)
	}
	m, err := d.ber.Decode(body)
	return m, csta.Info{Root: "BER message"}, err
}

// LongestText is csta.Decoder.LongestText for the last XML message.
func (d *Decoder) LongestText() int { return d.xml.LongestText() }

// SumEvent is csta.SumEvent for either encoding.
func SumEvent(body []byte) (monitor string, sum uint32, ok bool) {
	if cstaber.Is(body) {
		return cstaber.SumEvent(body)
	}
	ref, sum, ok := csta.SumEvent(body)
	return string(ref), sum, ok
}

func (c *Cutter) cutBER(body []byte, secrecy Secrecy) (Message, error) {
	c.ber.PrivateCall, c.ber.Handle = c.PrivateCall, c.Handle
	t, err := c.ber.Cut(body, secrecy >= CutSecrets, secrecy >= CutDialled)
	return Message(t), err
}

// Writer writes templates of either encoding for one connection, on one goroutine.
type Writer struct {
	BER *cstaber.Endpoint // nil: the connection speaks XML

	decoder Decoder
	encoder csta.Encoder
	scratch []byte
}

// Append is AppendFrame in the connection's encoding. A template of the other encoding is
// converted by way of its struct in package csta; if it has none, the error is cstaber.ErrNotCarried.
func (w *Writer) Append(dst []byte, invoke uint16, head string, template []byte, v *Values) ([]byte, error) {
	var m csta.Message
	var err error
	switch binary := cstaber.IsTemplate(template); {
	case !binary && w.BER == nil:
		return AppendFrame(dst, invoke, head, template, v)
	case binary && w.BER != nil:
		return w.BER.AppendTemplate(dst, invoke, template, v.ber())
	case binary:
		m, err = w.decoder.ber.DecodeTemplate(template, v.ber())
	default:
		if w.scratch, err = AppendFrame(w.scratch[:0], 0, "", template, v); err == nil {
			var info csta.Info
			if m, info, err = w.decoder.xml.Decode(w.scratch[csta.HeaderLen:]); err == nil && IsVendors(info.Namespace) {
				m = &csta.UnknownMessage{Root: strings.Clone(info.Root)}
			}
		}
	}
	if err != nil {
		return dst, err
	}
	if _, unknown := m.(*csta.UnknownMessage); unknown {
		return dst, fmt.Errorf("csta %s: %w", m.Name(), cstaber.ErrNotCarried)
	}
	if w.BER != nil {
		return w.BER.Append(dst, invoke, m)
	}
	return w.encoder.AppendMessage(dst, invoke, head, m, v.Edition)
}

// Notice is the template, in the connection's encoding, of a message whose only child holds Values.Registration.
func (w *Writer) Notice(name, child string) []byte {
	if w.BER != nil {
		return cstaber.Notice(name)
	}
	return Notice(name, child)
}

// Acknowledgement is the template, in the connection's encoding, of a service's empty response.
func (w *Writer) Acknowledgement(service string) []byte {
	if w.BER != nil {
		return cstaber.Acknowledgement(service)
	}
	return fmt.Appendf(nil, `<%sResponse xmlns="%c"/>`, service, markNamespace)
}

// Body fills a template in its own encoding, and returns the message without a frame.
func Body(template []byte, v *Values) ([]byte, error) {
	if cstaber.IsTemplate(template) {
		return (&cstaber.Endpoint{Framing: cstaber.FramingNone}).AppendTemplate(nil, 1, template, v.ber())
	}
	frame, err := AppendFrame(nil, 1, "", template, v)
	if err != nil {
		return nil, err
	}
	return frame[csta.HeaderLen:], nil
}

func (v *Values) ber() *cstaber.Values {
	return &cstaber.Values{
		IDs: v.IDs, Calls: v.Calls, Secrets: v.Secrets,
		Monitor: v.Monitor, Route: v.Route, Registration: v.Registration, Timeout: v.Timeout,
	}
}
