// Package cstamap puts CSTA into the state machine's words, and back: events, requests
// and their outcomes, parties, private data. Link driver and listener share it, so that an
// event or a request that gets a field gets it here.
//
// It never keeps anything, and never decides what is told to whom.
package cstamap
