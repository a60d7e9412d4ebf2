// Package connlimit shares a port between the hosts that want it: it tells them apart, and keeps any
// of them from taking all connections. It never reads what is sent on one.
package connlimit
