// Package demo lets people break a cluster and see that its calls go on: the page of
// `linkd dev`, with a running scene of package drill behind it.
//
// What the page shows is read where an operator or a T-Server would read it, and compared with
// the simulated switch: it never shows a figure that wasn't measured.
package demo
