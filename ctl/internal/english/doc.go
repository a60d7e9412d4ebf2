// Package english writes counts and lists for linkctl's messages.
package english
