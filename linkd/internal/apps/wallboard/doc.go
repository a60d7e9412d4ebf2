// Package wallboard serves the wallboard: static files that show queues, agents and abandoned callers
// in a browser.
//
// The page reads only the public application API, with its viewer's token, so this package never
// reads the state. files/cluster.js is the example of a browser client that fails over.
package wallboard
