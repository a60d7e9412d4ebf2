// Package succession delays a start, a stop or a planned switchover until a standby covers the
// leader's devices. It polls the cluster's layout, and waits only while that coverage grows, so a
// missing peer, an unreachable switch or a limit on monitors costs seconds.
//
// It never changes the cluster.
package succession
