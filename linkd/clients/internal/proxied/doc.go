// Package proxied accepts the PROXY protocol, versions 1 and 2, so that a listener sees the address
// of a client behind a proxy.
//
// It never reads a header from a peer that is not a named proxy.
package proxied
