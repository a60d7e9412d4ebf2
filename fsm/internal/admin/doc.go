// Package admin applies what operators and the leader administer: the configuration and its plans,
// nodes, the feature level, tokens, the audit log and alarms.
//
// It changes those tables, and removes the live objects of a deleted switch or client through the
// lower layers. It never applies a fact or a client's command.
package admin
