package asterisk

import (
	"errors"

	"github.com/holdline/holdline/transport/ami"
)

// enforce writes actions that no client requested, after those of earlier calls and ahead of the
// request queue. The caller must hold the event lock. failed runs with the event lock held for each action that
// Asterisk refuses, unless its channel has hung up. A trial writes none, because the channels are another system's.
func (c *Conn) enforce(failed func(error), actions ...ami.Action) {
	if c.o.State.OnTrial() {
		return
	}
	earlier, written := c.enforced, make(chan struct{})
	c.enforced = written
	c.Go(func() {
		defer close(written)
		if earlier != nil {
			<-earlier
		}
		for _, a := range actions {
			_ = c.ask(a, func(_ ami.Answer, err error) { // a failed write ends the connection
				if errors.Is(err, ami.ErrRefused) && !channelGone(err) {
					failed(err)
				}
			})
		}
	})
}
