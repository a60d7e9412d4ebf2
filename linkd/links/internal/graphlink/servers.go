package graphlink

// Registered reports whether a device's phone is registered. It is called out of turn.
func (c *Conn[E, L, P]) Registered(device string) (is bool) {
	c.InTurn(func() { is = c.graph().Registered(device) })
	return is
}
