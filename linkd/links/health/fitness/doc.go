// Package fitness decides whether a link works, from the switch's responses to its monitors.
//
// A link has failed if none of its monitors runs, and the switch refuses or ignores devices that it
// accepted before, for any reason but a limit or rights. A [Record] follows one connection and says when
// that is in question. A [Exam] of a few devices then gives the verdict.
//
// The package never sends a request or reads a clock, and is not safe for concurrent use.
package fitness
