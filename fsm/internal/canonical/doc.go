// Package canonical checks and edits encoded protobuf messages without decoding them.
//
// An encoding is canonical if decoding it and encoding it again gives the same bytes. The state hash covers
// encodings, so the state may keep only those.
package canonical
