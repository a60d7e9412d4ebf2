package proposer

import "github.com/holdline/holdline/fsm/fsmpb"

// KeepSecret keeps a command's secret without proposing the command.
func (p *Proposer) KeepSecret(c *fsmpb.Command, secret []byte) error {
	it, err := p.newItem(c, secret)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keepLocked(it)
	return nil
}

// PendingSecrets returns the number of secrets that a new leader would receive.
func (p *Proposer) PendingSecrets() int { return len(p.pendingSecrets()) }
