package drill

// NodeCommand is the hidden command of linkd that runs a node with injected faults.
const NodeCommand = "dev-node"

// injectFault adds a fault's flag to the node's command line. It takes effect at the node's next start.
func (n *Process) injectFault(flag ...string) {
	n.command[1] = NodeCommand
	n.command = append(n.command, flag...)
}
