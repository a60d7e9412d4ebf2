// Package work has the tools by which the goroutines of a link hand work to each other.
//
// It never knows what that work is.
package work
