// Package allowance compares what two client blocks allow. It never decides a request: package clients does.
package allowance
