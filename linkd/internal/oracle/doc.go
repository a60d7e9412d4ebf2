// Package oracle checks that each client monitor of a relayed switch receives what the switch
// sent on that device's monitor: every event, in order, element by element.
//
// Four differences are allowed. Call IDs and cross references are Holdline's own, but one call
// keeps one ID. A secret value may be empty. The text of a stamp element differs between links.
// A new connection may start with a replay of recent events.
//
// It never uses Holdline's codecs or call model.
package oracle
