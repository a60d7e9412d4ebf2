package active

import "time"

// The pause after a failed job starts at jobRetry, and doubles up to jobRetryMax.
const (
	jobRetry    = time.Second
	jobRetryMax = time.Minute
)

// job is the progress of one kind of request for one device.
type job struct {
	open      bool      // a request awaits its response
	up        bool      // the switch has the route registration
	fact      uint64    // ordinal of the fact with the last result
	fails     int       // in a row
	resync    uint64    // Device.Resync at the last snapshot
	notBefore time.Time // the earliest time for the next request
}

// finish records a result.
func (j *job) finish(ok bool, fact uint64) {
	j.open, j.fact = false, fact
	if ok {
		j.fails = 0
		j.notBefore = time.Time{}
		return
	}
	j.notBefore = time.Now().Add(min(jobRetry<<min(j.fails, 10), jobRetryMax))
	j.fails++
}

// jobs are those of one kind, by device.
type jobs map[string]*job

func (js jobs) of(device string) *job {
	if js[device] == nil {
		js[device] = new(job)
	}
	return js[device]
}
