// Package subscriber keeps a node's subscriptions in the replicated state: the switches of its
// application listeners, its webhooks, and the unprovisioned DNs that its streams name.
//
// It never proposes a webhook's URL or secret, or another node's subscriptions.
package subscriber
