// Package consensus stands between hashicorp/raft v1.7.3 and its transport and log store,
// and works around the library's known faults without forking it. Each workaround is
// described beside its code:
//
//   - heartbeat.go: heartbeats change no state outside Raft's main loop (hashicorp/raft#695).
//   - inbound.go: received entries are verified, and only matched entries are committed. A node that
//     has just voted grants no pre-vote for that term.
//   - history.go: a node whose applied entries contradict the leader's stops following.
//   - install.go: snapshot installation survives a stale log tail (#697) and a lost sender.
//   - snapshot.go: a node's own snapshot never replaces a later one from the leader (#248).
//   - verify.go: only voters confirm the leader, and only after it has asked.
//   - membership.go: the latest configuration is known with its index.
//   - followers.go: replication to a returning follower resumes without back-off, in bounded appends.
//   - pipeline.go: distant followers get a pipeline that cannot block, and commit notices.
//   - newterm.go: a new leader's first commits take one round trip each.
//   - pace.go, refill.go: a follower with a slow disk gets fewer and larger appends.
//   - lag.go: the leader knows how long each follower takes to store its log.
//   - elections.go: an election waits for a vote that is being written to a slow disk.
//   - compaction.go: the leader keeps the entries that a reachable follower still needs.
//   - transfer.go: leadership moves only to a live voter that has the whole log (#696).
//
// It never changes the wire format, so it interoperates with nodes that run Raft without it.
package consensus
