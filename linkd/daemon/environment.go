package daemon

import (
	"sync/atomic"

	"github.com/holdline/holdline/linkd/config"
)

// environment is the host, configuration and node log of one daemon. It gives access to no component.
type environment struct {
	Options
	id   string // the node's ID
	exit *exit
	// reloaded is Config after the last reload. It is never nil, and only the reloader replaces it.
	reloaded atomic.Pointer[config.Config]
}

func newEnvironment(o Options) *environment {
	env := &environment{Options: o, id: o.Config.Node.ID, exit: newExit(o.Logger, o.Host.Simulation)}
	env.reloaded.Store(o.Config)
	return env
}

// currentConfig is the configuration that is in effect. Read every reloadable setting from it.
func (e *environment) currentConfig() *config.Config { return e.reloaded.Load() }

// simulated reports whether the node shares its process, whose global state it must then leave alone.
func (e *environment) simulated() bool { return e.Host.Simulation != nil }
