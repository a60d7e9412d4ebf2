// Package staticpage serves the embedded files of a web page, under a policy that keeps text from becoming markup.
//
// The files contain no data, so it needs no authentication.
package staticpage
