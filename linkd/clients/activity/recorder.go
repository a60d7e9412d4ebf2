package activity

// Recorder adds to the records of one connection's client. Any goroutine may use it.
type Recorder struct {
	Register               *Register
	Client                 Client
	Peer, Listener, Switch string
}

func (r Recorder) update(change func(*Contact)) { r.Register.update(r.Client, r.Peer, change) }

// eachContact calls visit under the lock.
func (r *Register) eachContact(visit func(Client, *Contact)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, contacts := range []map[Client]*Contact{r.configured, r.unknown} {
		for c, x := range contacts {
			c.Name = printable(c.Name)
			visit(c, x)
		}
	}
}
