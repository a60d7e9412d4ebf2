package linkd

import (
	"bytes"

	"github.com/prometheus/common/expfmt"
)

// files are what only the daemon knows, for whoever looks for a fault.
func (d *Daemon) files() map[string][]byte {
	var metrics bytes.Buffer
	families, err := d.registry.Gather() // those that it could have, whatever the error
	if err != nil {
		metrics.WriteString("# " + err.Error() + "\n")
	}
	for _, f := range families {
		_, _ = expfmt.MetricFamilyToText(&metrics, f)
	}
	return map[string][]byte{"metrics.txt": metrics.Bytes(), "settings.hcl": []byte(d.current.Load().String())}
}
