package report

// Add adds another switch's answer to the same question, at the same time.
func (r *Queues) Add(o *Queues) {
	r.SwitchUp = r.SwitchUp && o.SwitchUp
	r.Join(o.Coverage)
	r.Queues = append(r.Queues, o.Queues...)
	if r.Total.Waiting == 0 || o.Total.LongestWaitMS > r.Total.LongestWaitMS {
		r.Total.LongestWaitMS, r.Total.WaitingSince = o.Total.LongestWaitMS, o.Total.WaitingSince
	}
	r.Total.Waiting += o.Total.Waiting
	r.Total.Figures.merge(&o.Total.Figures)
	for i := range r.Series {
		r.Series[i].merge(&o.Series[i].Figures)
		r.Series[i].Complete = r.Series[i].Complete && o.Series[i].Complete
	}
}

func (f *Figures) merge(o *Figures) {
	f.Offered += o.Offered
	f.Answered += o.Answered
	f.Abandoned += o.Abandoned
	f.TimedOut += o.TimedOut
	f.Exited += o.Exited
	f.Diverted += o.Diverted
	f.Unknown += o.Unknown
	f.AnsweredInTime += o.AnsweredInTime
	f.waitMS, f.talkMS, f.talks = f.waitMS+o.waitMS, f.talkMS+o.talkMS, f.talks+o.talks
	f.finish()
}
