package listeners

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics can unregister everything that was registered through it.
type Metrics struct {
	prometheus.Registerer
	mu  sync.Mutex
	all []prometheus.Collector
}

// Register implements prometheus.Registerer.
func (m *Metrics) Register(c prometheus.Collector) error {
	err := m.Registerer.Register(c)
	if err == nil {
		m.mu.Lock()
		m.all = append(m.all, c)
		m.mu.Unlock()
	}
	return err
}

// UnregisterAll frees the metrics' names for a successor.
func (m *Metrics) UnregisterAll() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.all {
		m.Unregister(c)
	}
	m.all = nil
}
