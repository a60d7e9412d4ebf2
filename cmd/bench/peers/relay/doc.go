// Package relay is what somebody would build who has no Holdline: a program between a
// switch and a T-Server that has each event kept by somebody else, a queue or a database on
// three hosts, before it tells it. It reads and writes CSTA as Holdline does, with the same
// codec.
//
// It knows no calls, answers no requests, hears the switch once, and nobody takes over from
// it: all that is still to be built.
package relay
