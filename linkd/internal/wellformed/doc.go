// Package wellformed checks an encoded protobuf message without decoding it, and without allocating.
//
// It accepts the encodings that proto.Unmarshal accepts, unless their messages nest more than 100 deep.
package wellformed
