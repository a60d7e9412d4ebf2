package driver

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// origin is the zero of Fact.Arrived. Times that are measured from it ignore steps of the wall clock.
var origin = time.Now()

// Received notes when the message of some facts arrived, unless that is noted already. The sink does
// so for each fact that it takes, so only code that holds events back before the sink needs to.
func Received(at time.Time, facts ...*fsmpb.Fact) {
	for _, f := range facts {
		if f != nil && f.Arrived == 0 && f.ReceivedMs == 0 {
			f.Arrived = int64(at.Sub(origin))
		}
	}
}

// Date replaces what Received has noted by the time that the Raft log needs. steadyMS returns the
// cluster's present steady time, if the feature level has one. It may be nil.
func Date(f *fsmpb.Fact, steadyMS func() (int64, bool)) {
	if f.Arrived != 0 && steadyMS != nil {
		if now, ok := steadyMS(); ok {
			f.ReceivedMs = now - (time.Since(origin) - time.Duration(f.Arrived)).Milliseconds()
		}
	}
	f.Arrived = 0
}
