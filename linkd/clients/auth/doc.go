// Package auth identifies clients and decides what they may do. All listeners share it, so a decision
// depends on the client's block in the configuration and on the switch, and not on the client's protocol.
//
// A listener calls Recognise with what it knows of a Peer, and gets a Client. It must do so again
// whenever the configuration changes. For each request, it then calls:
//
//  1. Client.NumberToDial, whose result must replace the request's destination;
//  2. Client.MayRequest, or Client.May for anything that is no request to the switch.
//
// The functions only read a view of the state. The caller logs, counts and sends each refusal.
package auth
