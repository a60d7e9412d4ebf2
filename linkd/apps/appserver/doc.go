// Package appserver is the app_listener: a JSON API over HTTP with a resumable event stream.
// openapi.json describes it.
//
// It reads the journal of its node's state, and proposes keyed requests. It never keeps state that
// another node would need to continue a stream or to answer a retry.
package appserver
