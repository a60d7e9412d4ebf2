package config

// TokenFile returns the path of this node's Bearer token for a switch; empty if it has none.
func (c *Config) TokenFile(sw string) string {
	for _, s := range c.Switches {
		if own, ok := s.block().(interface{ TokenPath() string }); ok && s.Name == sw {
			return own.TokenPath()
		}
	}
	return ""
}
