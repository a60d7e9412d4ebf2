package forecast

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Path is a request's way to the switch.
type Path struct {
	// Relayed is false if the cluster serves the request itself, or rebuilds it from the fields that it models.
	Relayed bool
	// Emulated is true if the switch does not use CSTA.
	Emulated bool
	// ToBER is true if the client uses XML and the switch BER.
	ToBER bool
}

const privateData = "privateData"

// Dropped lists the parameters of a request that have no effect. m is the decoded body. Of a request in BER,
// only the parameters that the decoder knows are compared.
func Dropped(body []byte, m csta.Message, p Path) []string {
	if _, unknown := m.(*csta.UnknownMessage); unknown || p.Relayed && !p.ToBER {
		return nil // it passes whole, or is rejected
	}
	if cstaber.Is(body) {
		body = encode(m)
	}
	sent := parameters(body)
	if !p.Relayed {
		m = rebuild(m)
	}
	if m == nil { // the cluster serves it
		return slices.DeleteFunc(sent, func(name string) bool { return name != privateData })
	}
	if p.ToBER {
		m = throughBER(m)
	}
	kept := parameters(encode(m))
	if p.Emulated {
		kept = slices.DeleteFunc(kept, func(name string) bool { return name == privateData || name == "authCode" })
	}
	return slices.DeleteFunc(sent, func(name string) bool { return slices.Contains(kept, name) })
}

// rebuild returns a request with the fields that a driver receives, or nil if it is not meant for a driver.
func rebuild(m csta.Message) csta.Message {
	r, secret, _ := cstamap.Request(m)
	if r == nil {
		return nil
	}
	anyConnection := &fsmpb.SwitchConn{Call: "1", Device: "1"}
	rebuilt, err := cstamap.Message(&driver.Request{Params: r, Secret: secret, First: anyConnection, Second: anyConnection})
	if err != nil { // a media service, of which the decoder reads only the modelled fields
		return m
	}
	return rebuilt
}

// throughBER returns what BER carries of a request. One that it cannot carry at all is rejected, not altered.
func throughBER(m csta.Message) csta.Message {
	message, err := (&cstaber.Endpoint{Framing: cstaber.FramingNone}).Append(nil, 1, m)
	if err != nil {
		return m
	}
	carried, err := new(cstaber.Decoder).Decode(message)
	if err != nil {
		return m
	}
	return carried
}

func encode(m csta.Message) []byte {
	body, _ := csta.Append(nil, m, csta.Ed6) // an invalid request is reported as rejected
	return body
}
