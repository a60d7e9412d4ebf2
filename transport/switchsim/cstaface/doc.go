// Package cstaface is the CSTA face of the simulated switch: CSTA XML (ECMA-323, ECMA-354) over TCP, for CTI clients such
// as Holdline's link driver, and the judge of what those send.
//
// It tells every monitor what happens, and carries out requests. It never pauses, holds or sends again for a client's
// sake: monitors and events that were not yet delivered die with their association, and a client that reads too slowly is
// dropped. It shares no code with the codecs under test. It never forgives: a request that strays from the standard's
// order, spelling or namespace is answered with an error and kept as a violation.
//
// Where the standard leaves a choice: CallCleared goes to call-type monitors only. connectionListItem has an oldConnection
// only where the name of the connection changed. replyTimeout is in milliseconds. Of several routers for a route point the
// last one registered is asked.
//
// # Where to look
//
//	schema*.go    what clients may send, by edition
//	request.go    what becomes of a request; services.go has them all, and those of calls
//	event.go      how each event is spelt
//	vary.go       copies that differ and lag
//	vendor.go     the habits of particular vendors; product.go says who has which
//	monitor.go    who hears it
//	association.go, frame.go, session.go    the connection, its frames, and ECMA-354
package cstaface
