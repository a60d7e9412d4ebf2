// Package finding is the catalogue of the conditions that status and alarms report. A kind's row says what
// it counts for and how it is presented, so that no reader of a status needs to know a kind.
//
// The package never detects a condition: packages status, diagnose and links do.
package finding
