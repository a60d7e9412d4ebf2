// Package requests tracks what Holdline asks of a switch: clients' requests as intents, from their
// commit to their outcome, and routing dialogues with the routers that registered for them.
//
// It changes intents, routes and route registrations, attaches call data through callmodel and
// translates relayed messages through streams. It never changes a session or a monitor, and never
// sends anything: the leader sends committed intents.
package requests
