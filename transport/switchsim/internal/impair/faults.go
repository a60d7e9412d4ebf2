package impair

import (
	"math/rand/v2"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
)

// Faults are a face's standing faults. The zero value has none.
type Faults struct {
	losses map[int]*host.Loss // by link; 0: all
	slow   []*host.Rule
}

// Cause takes a fault, and reports whether the face has nothing more to do for it.
func (f *Faults) Cause(x host.Fault, now time.Time) (done bool, err error) {
	switch x.Kind {
	case "lose":
		loss, err := x.Loss()
		if err != nil {
			return true, err
		}
		if f.losses == nil || x.Link == 0 {
			f.losses = make(map[int]*host.Loss)
		}
		f.losses[x.Link] = &loss
		return true, nil
	case "slow":
		f.slow = []*host.Rule{host.NewRule(x, now)}
		return true, nil
	case "clear":
		*f = Faults{}
	}
	return false, nil
}

// Loses decides whether an event's copy on a link is lost.
func (f *Faults) Loses(link int, rng *rand.Rand) bool {
	loss, ok := f.losses[link]
	if !ok {
		loss, ok = f.losses[0]
	}
	return ok && loss.Hits(rng)
}

// Delay returns how much later a request gets its response.
func (f *Faults) Delay(q *host.Request, now time.Time, rng *rand.Rand) time.Duration {
	if rule := host.Pick(f.slow, q, now, rng); rule != nil {
		return time.Duration(rule.DelayMS) * time.Millisecond
	}
	return 0
}
