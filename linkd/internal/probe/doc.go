// Package probe finds out how a CSTA switch can be used. It opens the associations and monitors
// that a cluster with hot standby would, using the link driver, and recommends settings.
//
// It needs no cluster. It never controls a call, and never repeats a login that was refused.
package probe
