// Package process manages the daemon's operating system process: garbage
// collection pacing, memory limits, huge pages, resetting all sockets before a fatal exit, dropping root, and
// reporting the start to systemd.
//
// It never knows about the cluster. Its effects are process-wide, so simulated nodes do not use it.
package process
