// Package callmodel decides what the switch's events and device snapshots mean for calls, agents and
// features, and emits the records that clients receive.
//
// Source applies one fact; classify.go is the place to start. Calls and Devices change the tables of
// calls, tombstones, clients' call IDs and devices, also on behalf of higher layers.
//
// The package never changes sessions, requests, links or streams. It returns a Verdict on each call
// event, and reaches higher layers only through Observers.
package callmodel
