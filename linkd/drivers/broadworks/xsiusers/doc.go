// Package xsiusers translates between Holdline's devices and BroadWorks' users.
//
// A DN's user is its user_id, if it has one. Otherwise it is NUMBER@domain or, where the server has no such
// user, the DN's only alias of the form user@domain. While the DN hosts a hoteling guest, the guest's user
// replaces it.
//
// The package never does I/O or reads a clock.
package xsiusers
