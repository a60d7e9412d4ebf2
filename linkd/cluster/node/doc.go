// Package node is one member of the cluster. It adds the Raft port and the requests between nodes to
// package group, which replicates the state. DESIGN.md gives the reasons.
//
//   - node.go starts and stops the member.
//   - admitter.go carries out the decisions of internal/admission on whether the node may use its data
//     directory. It finds or forms a cluster with formation.go, and sends the requests in join.go.
//   - members.go and voters.go are the leader's side: they admit, promote and remove members.
//   - age.go detects restored disk images, and compare.go detects a state hash mismatch.
//   - recover.go restarts a cluster after a quorum loss.
//
// The package never keeps call state, and never connects to switches or clients.
package node
