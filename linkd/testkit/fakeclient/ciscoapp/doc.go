// Package ciscoapp is a model of an application for Cisco CTI Server: it knows a
// side A and a side B and goes from one to the other until one opens, hears of all
// calls, believes what it is told and nothing else, and notes whatever an exact
// reader of the Message Reference Guide would complain about: an event before its
// call begins, an event twice, a call that ends while somebody talks, a request
// that is answered twice, a field that its protocol version doesn't have.
//
// It shares no codec with the servers that it judges, and never asks them how
// things are except by the protocol's own messages.
package ciscoapp
