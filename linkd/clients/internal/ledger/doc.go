// Package ledger records what a connection owes its client besides new events, and decides whether the
// session's position advances.
//
// There are four debts: a replay, the corrections after an island, a messagesLost, and a link gap that
// is not reported yet. Debts are not replicated. Instead, the position stays before the record that caused
// a debt until that debt is paid, so the client's next connection incurs it again, on any node.
//
// The package never waits, reads a clock or touches a connection.
package ledger
