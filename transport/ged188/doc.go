// Package ged188 reads and writes the messages of Cisco's CTI Server protocol, versions 13 to
// 25, as its Message Reference Guide has them.
//
// A message has a fixed part, whose fields and sizes its type and the session's version decide,
// and floating fields, each with a tag and a length: one octet each up to version 19, two from
// version 20.
//
// It is lenient in what it reads and strict in what it writes: a tag that it doesn't know is
// passed over, and no message, field or tag is written that the reader's version doesn't have.
// It never keeps state of a session.
package ged188
