// Package mirror determines which events of a CSTA standby's connection the Raft log already has,
// below feature level 12. From that level on, package anchor replaces it. Package standbyproof
// chooses between them.
//
// CSTA events carry no number, so copies are recognised by what they say: type,
// connection, state, parties and linkage must agree, in order, on each flow
// (flow.go): what one monitored device hears of one call, or of its agents. The
// two connections' names of a call are learnt on the way. A fact that takes effect
// before its copy came leaves a credit that cancels the copy when it comes.
//
// Where both connections write an event alike, our copy isn't even read (unread.go).
//
// A flow is aligned if nothing of it can be under way unseen (flow in flow.go): then what is left of it
// at a crash did not take effect. If the two connections disagree on a call, its flows are not aligned
// any more, and that is counted.
//
// It knows no leaders, and of a connection only how to have an event read. It sends nothing,
// and never guesses about a flow that isn't aligned.
package mirror
