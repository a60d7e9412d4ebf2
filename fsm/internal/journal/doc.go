// Package journal summarises the feed for applications: one record per call, a bounded list of
// events per switch, and each webhook's place in that list.
//
// It changes its own tables, and which devices are watched. It never interprets a fact, changes a
// call or emits to the feed: the call model decides what happened. The journal only decides which
// record a call continues that has outlived linger.
package journal
