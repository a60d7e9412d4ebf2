// Package broadworks drives one link to a BroadWorks: one XSP, with Xsi-Events and Xsi-Actions (package xsi).
//
// An event passes four steps, each in a package under linkd/links/internal:
//
//	source    sharedset or hotstandby receives it, and delivers each subscription's events in order.
//	cause     xsiintake has it wait for its cause at another user.
//	mapping   xsiviews maps it to facts and notes, by the last reported state of its device.
//	commit    xsiintake proposes those. The shared set then acknowledges the event.
//
// Open chooses the source (open.go), and Lead begins a failover (lead.go). Package xsp has the connection to the
// XSP, xsisubs the subscriptions, and xsiusers the user IDs.
//
// The views and the order of events belong to one goroutine at a time. A function that "must be called with the event
// lock held" runs inside WithEventLock or HandleMessage, which also keeps the facts in their order.
//
// This package itself carries out the clients' requests (execute.go), and finds what events have failed to
// report (audits.go, services.go).
//
// The package never chooses a link, decides what is monitored, or repeats a step that could take effect twice.
package broadworks
