// Package dialling turns a number as people write it into one that a switch can dial. It knows no number plan,
// and adds no prefix.
package dialling
