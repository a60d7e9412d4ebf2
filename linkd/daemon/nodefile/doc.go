// Package nodefile decides what an edit of a node's configuration file means for the running node.
//
// A file has three kinds of settings:
//
//   - Listeners, webhooks, the paths of credentials and the log level take effect at a reload.
//   - The node's other settings take effect at a restart.
//   - Switches, DNs, clients, limits and timers only seed a new cluster. The cluster then moves on, so
//     a difference means nothing unless the file has changed: see Seed.
//
// The package never changes the cluster.
package nodefile
