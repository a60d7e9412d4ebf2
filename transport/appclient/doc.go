// Package appclient is a client of Holdline's JSON API that fails over between the nodes.
//
// [Client.Events] yields calls and agents as typed events, and resumes on another node without losing or
// repeating one. [Client.Get] reads state, and [Client.Do] sends call control under an idempotency key.
// Their paths and bodies are those of docs/reference/openapi.json, which each node serves as
// /v1/openapi.json.
//
// The package imports only the standard library. It never logs, never follows a redirect, and never sends
// one request under two keys.
package appclient
