// Package diagram compares the state diagrams of the client design with the transitions that a test has
// seen. Programs never import it.
package diagram
