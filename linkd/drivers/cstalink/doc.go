// Package cstalink drives one CTI link to a switch that speaks CSTA XML
// (ECMA-323, ECMA-354): it associates, keeps the association alive, asks, and
// turns what the switch says into facts, in the order of its frames.
//
// A connection is a wire, on which requests find their answers, and what uses it: monitors,
// routers, snapshots, and the pulse that tells whether the switch is there. How messages map to
// facts and requests to messages is in package cstamap.
//
// It never dials, chooses a link, decides what is monitored or asked, reads the
// state, or repeats a request that may have been obeyed.
package cstalink
