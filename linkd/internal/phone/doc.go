// Package phone compares telephone numbers that were written with different dialling prefixes. It
// knows no dial plan, and never rewrites a number.
package phone
