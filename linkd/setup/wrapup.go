package setup

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// maxWrapUp is the limit of the setting wrap_up.
const maxWrapUp = time.Hour

// takeWrapUpTimes gives the queues their times from --queues-conf.
func (d *draft) takeWrapUpTimes() error {
	if d.QueuesConf == "" {
		return nil
	}
	times, err := inventory.WrapUpTimes(d.QueuesConf)
	if err != nil {
		return invalid("--queues-conf: %v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(times)) {
		if queue := d.queueNamed(name); queue == nil {
			d.printf("Skipped the wrap-up time of %q: that queue is no DN.\n", name)
		} else {
			queue.WrapUp = min(times[name], maxWrapUp)
			d.printf("Queue %s has a wrap-up time of %s.\n", name, queue.WrapUp)
		}
	}
	return nil
}

// queueNamed returns the block of a queue, or nil. It adds one for a queue of a range.
func (d *draft) queueNamed(name string) *config.DN {
	i := slices.IndexFunc(d.dns, func(dn config.DN) bool { return dn.Kind == "acd" && dn.Number == name })
	if i >= 0 {
		return &d.dns[i]
	}
	if !slices.ContainsFunc(d.ranges, func(r config.Range) bool { return r.Kind == "acd" && setting.HasNumber(r.From+"-"+r.To, name) }) {
		return nil
	}
	d.dns = append(d.dns, config.DN{Number: name, Kind: "acd"})
	return &d.dns[len(d.dns)-1]
}
