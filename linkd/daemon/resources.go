package daemon

import (
	"errors"
	"fmt"

	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/prometheus/client_golang/prometheus"
)

// resources are the files, ports and metrics registry of a node. They are opened before any
// component is built, so that a locked directory or a port in use is reported at once.
type resources struct {
	metrics     *prometheus.Registry
	failover    *failover.Recorder // the timeline and metrics of the cluster's last failover
	data        *dataDirectory
	credentials *credentials
	secrets     tokensecret.Secrets // nil if the node has no cluster secret
	ports       *ports
	listeners   *listeners.Set // the ports for clients
}

// openResources leaves nothing open if it fails.
func openResources(env *environment) (_ *resources, err error) {
	r := new(resources)
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	if r.metrics, err = newRegistry(env); err != nil {
		return nil, fmt.Errorf("set up metrics: %w", err)
	}
	if r.failover, err = failover.New(r.metrics); err != nil {
		return nil, fmt.Errorf("set up metrics: %w", err)
	}
	if r.data, err = openDataDirectory(env, r.metrics); err != nil {
		return nil, err
	}
	if err = checkAuthentication(env.Config, r.data.store, env.Logger); err != nil {
		return nil, err
	}
	if r.credentials, err = loadCredentials(env.Config, env.Logger); err != nil {
		return nil, fmt.Errorf("load the operator API's TLS credentials: %w", err)
	}
	if r.secrets, err = followSecrets(env.Config); err != nil {
		return nil, err
	}
	if r.ports, err = openPorts(env, r.data); err != nil {
		return nil, err
	}
	r.listeners = listeners.NewSet(env.Host.Listen, r.metrics)
	if env.Config.IsEdge() {
		r.listeners.WithholdCTI()
	}
	if err = r.listeners.Update(listeners.Blocks(env.Config)); err != nil {
		return nil, err
	}
	return r, nil
}

// close closes the resources that have been opened, in reverse order.
func (r *resources) close() error {
	if r.listeners != nil {
		r.listeners.ClosePorts()
	}
	if r.ports != nil {
		r.ports.close()
	}
	if r.data != nil {
		return r.data.store.Close()
	}
	return nil
}
