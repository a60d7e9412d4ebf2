// Package dialling turns a number as people write it into one that a switch can dial. It knows no number plan,
// and never adds a prefix.
package dialling
