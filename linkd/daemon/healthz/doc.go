// Package healthz answers over HTTP whether a node is alive (/livez), whether it
// is ready for work (/readyz), whether it serves clients (/servez) and what it
// measures (/metrics, in Prometheus form).
//
// Raft reports to the process-wide metrics of armon/go-metrics; NewRegistry leads
// what is of use to operators into the registry that /metrics shows, so that no
// build tag is needed.
//
// The package never judges a node: who is alive and ready is injected. It never
// takes a request that changes anything.
package healthz
