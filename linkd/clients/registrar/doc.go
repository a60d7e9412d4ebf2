// Package registrar hears by SIP whose phones are registered, and has package signon bring it
// into the log. The PBX stays the registrar, or nobody could call the phones. It tells a node by
// third-party REGISTER (3GPP TS 24.229, 5.4.1.7), or phones register through a node: what the PBX
// grants them counts, and all else between the two is passed on.
//
// Calls find the way back to such a phone by the Path that the node adds to its REGISTER (RFC 3327):
// the node's own address, with the phone's inside. The phone's Contact stays as it is. To write the
// node's address there instead, as border controllers do, would need no support from the PBX, but a
// table of all phones that is lost with the node, and answers that are translated back. And a PBX
// that doesn't know Path still calls the phones that it reaches itself.
//
// Nothing is remembered of a request that is passed on (RFC 3261, 16.11): where its answer goes, and
// what it is about, stands in the Via that the node adds and gets back. So there is nothing that a
// flood could fill, and phones go on as ever when the cluster has no leader. As nobody here repeats
// what gets lost, phones that speak UDP are passed on over UDP, and others over TCP.
//
// Registrations that a PBX reports or grants are remembered for about a minute, within fixed
// limits, so that a retransmission cannot undo a newer one. An outdated REGISTER is counted as
// stale, and a third-party one still gets 200.
//
// All TCP and TLS phones share one connection to the PBX, with a send queue of 32 MiB; requests
// beyond that get 503. The node closes it only if the PBX reads nothing for 32 s.
//
// As an edge proxy for SIP outbound (RFC 5626), the node responds to CRLF and STUN keep-alives, and
// adds ;ob to the Path of a REGISTER with a reg-id. Requests to such a phone get 430 instead of 480
// once its connection has closed.
//
// One end of all that is passed on is always a PBX that the node's file names. So the package
// never sends anything to anybody else, whoever asks; it never knows a password, and never judges what
// a registration does to a DN: package fsm does.
//
// Checker asks, when somebody wants to know, whether a SIP address would take a call.
package registrar
