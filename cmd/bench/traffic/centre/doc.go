// Package centre is a lean CSTA switch with a call centre's traffic: calls wait in a queue, ring
// at an agent, are sometimes transferred, and end in after-call work. It responds truthfully to
// monitor, snapshot and agent state requests.
//
// Every copy of an event carries a Mark in its private data, by which a client checks that it
// received each event of each device once and in order. It has no call control and no faults.
package centre
