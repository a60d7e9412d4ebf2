// Package probe finds out how a CSTA switch can be used. It opens the associations and monitors
// that a cluster with the same configuration would, using the link driver. It compares their events as a
// standby does, and recommends a profile and settings.
//
// For an Asterisk or a FreeSWITCH, it tests the login and compares the server's lists with the configuration.
// For a BroadWorks, it tests the login.
//
// It needs no cluster. It never controls a call, and never repeats a login that was refused.
package probe
