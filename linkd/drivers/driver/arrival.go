package driver

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// origin is the zero of Fact.Arrived. Durations since it are not affected by steps of the wall clock.
var origin = time.Now()

// MarkReceived records when the message of some facts arrived, unless they already have a time. The sink marks
// each fact that it takes, so a driver must do so only for facts that it holds back.
func MarkReceived(at time.Time, facts ...*fsmpb.Fact) {
	for _, f := range facts {
		if f != nil && f.Arrived == 0 && f.ReceivedMs == 0 {
			f.Arrived = int64(at.Sub(origin))
		}
	}
}

// SetReceivedMs converts the mark of MarkReceived to the cluster's steady time, which the Raft log stores.
// steadyMS returns that time now. If it is nil or returns false, the fact gets no time.
func SetReceivedMs(f *fsmpb.Fact, steadyMS func() (int64, bool)) {
	if f.Arrived != 0 && steadyMS != nil {
		if now, ok := steadyMS(); ok {
			f.ReceivedMs = now - (time.Since(origin) - time.Duration(f.Arrived)).Milliseconds()
		}
	}
	f.Arrived = 0
}
