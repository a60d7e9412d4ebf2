package softswitch

// Registered reports whether a device's phone is registered. It is called without the event lock.
func (c *Conn[E, L, P]) Registered(device string) (is bool) {
	c.WithEventLock(func() { is = c.graph().Registered(device) })
	return is
}
