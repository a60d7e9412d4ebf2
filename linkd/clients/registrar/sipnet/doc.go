// Package sipnet carries SIP messages over UDP, TCP and TLS, without transactions or dialogs:
// it says from whom a message came, and sends one to whom it is told. A node is a stateless
// proxy (RFC 3261, 16.11), so that a flood finds nothing to fill.
//
// Messages are those of github.com/emiago/sipgo. Only what a proxy changes is taken apart: Via,
// Route, Max-Forwards and the length. All else goes on as it came, letter by letter. The
// library's own transports aren't used: they remember every address that ever sent a datagram,
// and log each that they can't read.
//
// It responds to keep-alives (RFC 5626, 4.4) but never to a SIP message, never blocks on a
// receiver, and dials only for Call.
package sipnet
