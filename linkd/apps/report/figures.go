package report

import "github.com/holdline/holdline/fsm/fsmpb"

// Figures sum up some visits. docs/guides/queues.md defines them.
type Figures struct {
	Offered        int      `json:"offered"`
	Answered       int      `json:"answered"`
	Abandoned      int      `json:"abandoned"`
	TimedOut       int      `json:"timed_out"`
	Exited         int      `json:"exited"`
	Diverted       int      `json:"diverted"`
	Unknown        int      `json:"unknown"`
	AnsweredInTime int      `json:"answered_in_time"`
	AverageWaitMS  *int64   `json:"average_wait_ms"`
	AverageTalkMS  *int64   `json:"average_talk_ms"`
	ServiceLevel   *float64 `json:"service_level"`

	waitMS, talkMS int64
	talks          int // that have ended
}

func (f *Figures) add(v *visit, thresholdMS int64) {
	f.Offered++
	switch v.result {
	case fsmpb.Visit_ANSWERED:
		f.Answered, f.waitMS = f.Answered+1, f.waitMS+v.waitMS
		if v.waitMS <= thresholdMS {
			f.AnsweredInTime++
		}
		if !v.talking {
			f.talks, f.talkMS = f.talks+1, f.talkMS+v.talkMS
		}
	case fsmpb.Visit_ABANDONED:
		f.Abandoned++
	case fsmpb.Visit_TIMED_OUT:
		f.TimedOut++
	case fsmpb.Visit_EXITED:
		f.Exited++
	case fsmpb.Visit_DIVERTED:
		f.Diverted++
	case fsmpb.Visit_UNKNOWN:
		f.Unknown++
	}
}

// finish computes the averages and the service level.
func (f *Figures) finish() {
	if f.Answered > 0 {
		f.AverageWaitMS = new(f.waitMS / int64(f.Answered))
	}
	if f.talks > 0 {
		f.AverageTalkMS = new(f.talkMS / int64(f.talks))
	}
	if decided := f.Answered + f.Abandoned + f.TimedOut + f.Exited + f.Diverted; decided > 0 {
		f.ServiceLevel = new(float64(f.AnsweredInTime) / float64(decided))
	}
}
