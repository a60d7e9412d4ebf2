// Package links decides which link and epoch speak for a switch: claims, fact ordinals, redelivered
// events, system status, monitors at the switch, inheritance by a hot standby, and linger.
//
// It changes links, the epoch and status of switches, and the table of seen events, and passes the
// consequences to the lower layers. It never interprets a call event.
package links
