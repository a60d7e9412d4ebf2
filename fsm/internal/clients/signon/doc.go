// Package signon keeps a DN in service while its phone is registered, an owner client monitors it or
// an agent's channel is open.
//
// It changes the sign-ons, and a DN's service state and site through callmodel. It reads sessions and
// monitors but never changes them, and never touches a DN whose service state comes from its switch.
package signon
