// Package trace keeps what was said lately on the links to the switches and on the
// connections of clients, and reads it when somebody asks.
//
// A Ring has the octets of messages, whoever wrote them, with the little that tells whose
// they are: a Source is one connection. What a message says is for the Protocol of its
// source, which finds its fields by what the protocol calls them. A Mask writes them down:
// a field of which nobody knows that it is harmless is hidden.
//
// It never decodes anything while it records, never writes to a disk, and never shows a
// password.
package trace
