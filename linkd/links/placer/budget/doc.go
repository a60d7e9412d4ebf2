// Package budget keeps a cluster within the associations that a CSTA switch's trial may take. Each
// association has at most one monitor per device, so that also bounds the monitors.
//
// The leader divides the budget among the nodes (divide.go). A node commits each association before it
// opens it, and after it has closed it (account.go). The state machine grants none beyond the budget, so
// one node closes before another opens. Each node chooses the links for its own share (choose.go).
//
// It never opens a connection or proposes a command itself.
package budget
