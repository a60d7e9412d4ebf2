package drill

import (
	"bytes"
	"context"
	"net"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// BERListener is the name of the listener that speaks BER.
const BERListener = "ber"

// acceptBER makes the simulated switch speak BER on a connection.
func acceptBER(conn net.Conn) net.Conn { return cstaber.Accept(conn, new(cstaber.Endpoint), "", "") }

// dialBER makes a T-Server speak BER on the connections that dial opens.
func dialBER(dial func(context.Context, string) (net.Conn, error)) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		nc, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		bridge, err := cstaber.Connect(nc, new(cstaber.Endpoint), cstaber.AssociateRequest{})
		if err != nil {
			_ = nc.Close()
			return nil, err
		}
		return bridge, nil
	}
}

// asBERCarries reduces an XML event to what a BER switch sends of it; nil if it sends nothing.
func asBERCarries(event []byte) []byte {
	m, _, err := csta.Decode(event)
	if err != nil {
		return nil
	}
	message, err := (&cstaber.Endpoint{Framing: cstaber.FramingNone}).Append(nil, csta.EventInvokeID, m)
	if err == nil {
		m, err = new(cstaber.Decoder).Decode(message)
	}
	if err != nil {
		return nil
	}
	event, _ = csta.Append(nil, m, csta.Ed6)
	// A replayed event has its digits emptied, and Append omits an empty element.
	if digits, ok := m.(*csta.DigitsGeneratedEvent); ok && digits.DigitGeneratedList == "" {
		event = bytes.Replace(event, []byte("</connection>"), []byte("</connection><digitGeneratedList></digitGeneratedList>"), 1)
	}
	return event
}
