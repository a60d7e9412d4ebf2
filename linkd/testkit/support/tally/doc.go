// Package tally adds up what simulated runs have injected, compared and excused. Each seed runs in a
// process of its own, and passes its Tally on as JSON.
//
// It never judges a run.
package tally
