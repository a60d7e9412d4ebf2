// Package relay carries CSTA messages between a switch and its clients unchanged.
//
// A Cutter turns a message into a template: the message as it was written, with placeholders
// for the identifiers that differ between the two sides, for the edition's namespace and for
// secret values. The state machine translates the identifiers without reading the template, and
// Append fills the placeholders in for one recipient. Request says which devices and calls a
// client's request acts on.
//
// Package cstaber makes the templates of BER. A Writer converts a template to the other encoding
// where the recipient needs that.
//
// The package never validates a message against the schema, never interprets private data beyond its
// call IDs, and never decides who receives a message.
package relay
