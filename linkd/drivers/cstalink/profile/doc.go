// Package profile is the table of what differs between the vendors' CSTA switches.
//
// A profile is a set of defaults for the settings of a switch, and the signs by which linkd probe
// recognises that kind of switch. DESIGN.md gives the evidence for each.
//
// The package never talks to a switch, and no other code ever tests a profile's name.
package profile
