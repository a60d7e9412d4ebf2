package sipnet

import (
	"bytes"
	"encoding/binary"
	"net/netip"
)

// ping is the keep-alive on a connection, and pong its response (RFC 5626, 4.4.1).
const ping, pong = "\r\n\r\n", "\r\n"

// pings finds keep-alives between messages, however TCP segments them.
type pings struct{ matched int }

// skip consumes the line ends before the next message and counts the pings they complete.
func (p *pings) skip(b *bytes.Buffer) (n int) {
	for b.Len() > 0 {
		switch c := b.Bytes()[0]; c {
		case ping[p.matched]:
			if p.matched++; p.matched == len(ping) {
				p.matched, n = 0, n+1
			}
		case '\r':
			p.matched = 1
		case '\n':
			p.matched = 0
		default:
			p.matched = 0
			return n
		}
		b.Next(1)
	}
	return n
}

// The parts of STUN (RFC 5389) that the keep-alive over UDP uses (RFC 5626, 4.4.2).
const (
	stunHeader         = 20
	stunCookie         = "\x21\x12\xa4\x42"
	stunBindingRequest = 0x0001
	stunBindingSuccess = 0x0101
	stunXORMapped      = 0x0020
)

// isSTUN reports whether a datagram is a STUN message (RFC 5389, 6).
func isSTUN(data []byte) bool {
	return len(data) >= stunHeader && data[0]&0xc0 == 0 && string(data[4:8]) == stunCookie &&
		int(binary.BigEndian.Uint16(data[2:])) == len(data)-stunHeader
}

// stunResponse returns the response to a Binding request, or nil for another STUN message.
func stunResponse(request []byte, from netip.AddrPort) []byte {
	be := binary.BigEndian
	if be.Uint16(request) != stunBindingRequest {
		return nil
	}
	key := request[4:stunHeader] // cookie and transaction ID
	ip, family := from.Addr().AsSlice(), uint16(1)
	if from.Addr().Is6() {
		family = 2
	}
	for i := range ip {
		ip[i] ^= key[i]
	}
	size := uint16(4 + len(ip))
	out := append(be.AppendUint16(be.AppendUint16(nil, stunBindingSuccess), 4+size), key...)
	for _, word := range []uint16{stunXORMapped, size, family, from.Port() ^ be.Uint16(key)} {
		out = be.AppendUint16(out, word)
	}
	return append(out, ip...)
}
