// Package wallboard serves the wallboard: static files that show queues, agents and abandoned callers
// in a browser.
//
// The page reads only the public application API, with its viewer's token, so this package never
// reads the state. It fails over with the module /v1/client.mjs.
package wallboard
