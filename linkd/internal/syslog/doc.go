// Package syslog writes syslog messages (RFC 5424) and sends them to a server: over UDP (RFC
// 5426), over TCP with octet counting (RFC 6587, 3.4.1) or over TLS (RFC 5425).
//
// It never waits for longer than it is told to, keeps no message that couldn't be sent, and
// reads none.
package syslog
