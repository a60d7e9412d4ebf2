// Package placement decides which node should lead. The leader surveys the members, and Policy
// compares it with each of them by these criteria, in this order:
//
//  1. Reach: the switches that it can serve, directly or through a tunnel.
//  2. Cover: the switches for which its hot standby has the events that the Raft log lacks.
//  3. It is not drained.
//  4. Contact: the members that it can reach.
//  5. Direct: the switches that it reaches without a tunnel.
//  6. The operator's preferred site, or else the round trip to the switches.
//
// The first three move leadership at once, and the others only after a lasting difference. Each
// node limits how often it gives leadership away, so that conflicting views cannot cause a loop.
//
// A node with a slow disk is chosen only by the first three, and only if no other is as good.
//
// The package never opens a connection or reads a clock, and never affects safety: a move is an
// ordinary leadership transfer.
package placement
