// Package scale runs a cluster under the load of a large call centre: switches of package centre
// with the relay on, a pair of T-Servers for each, and Cisco agent desktops. It measures CPU,
// memory, latency, failover, reattachment and resync, and checks every event.
//
// It never hides a fault behind a figure: lost events, stuck calls and needless elections are part
// of each result.
package scale
