package alarms

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/linkd/internal/syslog"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	sendWithin = 5 * time.Second
	retryFirst = time.Second // then twice as long each time
	retryLast  = time.Minute
)

// news is a message, and what was told of its alarm once it is out.
type news struct {
	message syslog.Message
	told    *fsm.Alarm
}

// tell sends what the syslog server wasn't told of the cluster's alarms, until ctx ends.
func (a *Alarms) tell(ctx context.Context, term uint64, changed <-chan struct{}) {
	defer a.unsent.Store(nil)
	for pause := retryFirst; ctx.Err() == nil; {
		all := a.untold(a.o.Replica.View())
		if len(all) == 0 {
			wait(ctx, changed, lookEvery) // Apply adds some alarms itself
			continue
		}
		var messages []syslog.Message
		for _, n := range all {
			messages = append(messages, n.message)
		}
		sent, err := a.send(ctx, messages...)
		a.unsent.Store(nil)
		if err != nil {
			a.unsent.Store(&err)
		}
		if err != nil && pause == retryFirst && ctx.Err() == nil {
			a.o.Logger.Warn("cannot send alarms to the syslog server: they are queued", "waiting", len(all)-sent, "error", err)
		}
		c := new(fsmpb.ChangeAlarms)
		for _, n := range all[:sent] {
			c.Told = append(c.Told, n.told)
		}
		if noted := sent == 0 || a.change(ctx, term, c); noted && err == nil {
			pause = retryFirst
			continue
		}
		wait(ctx, nil, pause)
		pause = min(2*pause, retryLast)
	}
}

// send sends messages, if there is somebody to send them to.
func (a *Alarms) send(ctx context.Context, messages ...syslog.Message) (int, error) {
	if a.o.Send == nil {
		return len(messages), nil
	}
	ctx, cancel := context.WithTimeout(ctx, sendWithin)
	defer cancel()
	return a.o.Send(ctx, messages...)
}

// untold is what nobody was told yet, as it happened. What was over at once is one message,
// when no more of it comes.
func (a *Alarms) untold(v *fsm.State) (all []news) {
	for x := range v.Alarms() {
		i := &apipb.AlarmInfo{Name: x.Name, Object: x.Object, Health: x.Health, Text: x.Text, Todo: stored.Text(x.Todo), RaisedMs: v.WallMS(x.RaisedMs)}
		over := x.ClearedMs != 0
		switch {
		case x.Count > 0 && over && x.Told < fsm.ClearTold:
			all = append(all, news{a.message(i), &fsm.Alarm{Id: x.Id, Told: fsm.ClearTold}})
			continue
		case x.Count > 0:
			continue
		case x.Told < fsm.RaiseTold:
			all = append(all, news{a.message(i), &fsm.Alarm{Id: x.Id, Told: fsm.RaiseTold}})
		}
		if over && x.Told < fsm.ClearTold {
			i.ClearedMs = v.WallMS(x.ClearedMs)
			all = append(all, news{a.message(i), &fsm.Alarm{Id: x.Id, Told: fsm.ClearTold}})
		}
	}
	slices.SortStableFunc(all, func(a, b news) int { return cmp.Compare(a.message.Time.UnixMilli(), b.message.Time.UnixMilli()) })
	return all
}

// message writes an alarm as RFC 5674 has it: resource, cause and severity in structured data,
// the severity of syslog following from ITU-T's. Its kind is the MSGID, as structured data
// with names of our own would need an enterprise number.
func (a *Alarms) message(i *apipb.AlarmInfo) syslog.Message {
	at, severity, perceived, text := i.RaisedMs, syslog.Error, "minor", i.Text
	switch {
	case i.ClearedMs != 0:
		at, severity, perceived, text = i.ClearedMs, syslog.Notice, "cleared", "cleared: "+i.Text
	case i.Health == finding.Unhealthy:
		severity, perceived = syslog.Alert, "critical"
	}
	if i.Todo != "" && i.ClearedMs == 0 {
		text += " (" + i.Todo + ")"
	}
	kind, _ := finding.Lookup(i.Name)
	return syslog.Message{
		Facility: a.o.Facility, Severity: severity, Time: time.UnixMilli(at).UTC(), Host: a.o.Host, App: "holdline", Proc: a.o.Node, ID: i.Name,
		Data: []syslog.Element{{ID: "alarm", Params: []string{"resource", cmp.Or(i.Object, "cluster"), "probableCause", kind.Cause, "perceivedSeverity", perceived}}},
		Text: text,
	}
}
