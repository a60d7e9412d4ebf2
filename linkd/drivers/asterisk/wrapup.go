package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/ami/inventory"
)

// AMI lists no queue's wrapuptime, so it is a setting of the queue's DN. Its effect can be read: a member in its
// wrap-up time counts as free, but not as ready. The survey compares both counts once after a queue's call.

// confirmPause separates two readings of a queue's counts, which a call may change at any moment.
const confirmPause = 200 * time.Millisecond

// wrapUpTimes returns a function for callgraph.Directory.QueueWrapUp.
func wrapUpTimes(state driver.State) func(queue string) time.Duration {
	return func(queue string) time.Duration {
		v, sw := state.Cluster()
		if v == nil {
			return 0
		}
		d, _ := v.Device(sw, queue)
		return time.Duration(d.GetWrapUpMs()) * time.Millisecond
	}
}

// wrapUpCheck has the survey's results for the queues, by Asterisk's names. The zero value has none.
type wrapUpCheck struct {
	checked  map[string]time.Time     // the end of the last call after which the counts were compared
	tooShort map[string]time.Duration // the setting with which a wrap-up was not shown
}

// lastCalls returns the end of the last call of each queue that is a DN, unless one of its members is shown in
// wrap-up. The caller must hold the event lock.
func (p *pbxModel) lastCalls() map[string]time.Time {
	last, explained := make(map[string]time.Time), make(map[string]bool)
	for device, a := range p.Agents {
		for _, x := range a.Members {
			explained[x.Queue] = explained[x.Queue] || p.InWrapUpTime(device)
			if x.LastCall.Unix() > 0 && x.LastCall.After(last[x.Queue]) {
				last[x.Queue] = x.LastCall
			}
		}
	}
	maps.DeleteFunc(last, func(queue string, _ time.Time) bool { return explained[queue] || p.DN(queue) == "" || !dialable(queue) })
	return last
}

// checkWrapUps compares the counts of the queues that have had a call since. It fails only when the connection ends.
func (c *Conn) checkWrapUps(w *wrapUpCheck) error {
	if c.o.State.Level() < fsm.LevelQueueWrapUp { // the cluster would reject the remedy
		return nil
	}
	if w.checked == nil {
		w.checked, w.tooShort = make(map[string]time.Time), make(map[string]time.Duration)
	}
	maps.DeleteFunc(w.tooShort, func(queue string, setting time.Duration) bool { return c.names.QueueWrapUp(queue) != setting })
	var last map[string]time.Time
	c.WithEventLock(func() { last = c.Model.lastCalls() })
	for queue, ended := range last {
		if ended.Equal(w.checked[queue]) {
			continue
		}
		w.checked[queue] = ended
		isHidden, err := c.hidesWrapUp(queue, ended)
		if err != nil {
			return err
		}
		if isHidden {
			w.tooShort[queue] = c.names.QueueWrapUp(queue)
		}
		c.Sleep(lookupPause)
	}
	return nil
}

// hidesWrapUp reports whether a queue withholds calls from a free member in two readings, while no member is shown
// in wrap-up and no further call ends.
func (c *Conn) hidesWrapUp(queue string, ended time.Time) (isHidden bool, err error) {
	for range 2 {
		withholds, err := c.withholdsCalls(queue)
		if err != nil || !withholds {
			return false, err
		}
		c.Sleep(confirmPause)
	}
	c.WithEventLock(func() { isHidden = c.Model.lastCalls()[queue].Equal(ended) })
	return isHidden, nil
}

func (c *Conn) withholdsCalls(queue string) (bool, error) {
	counts := make(map[string]int)
	for _, option := range []string{"free", "ready"} {
		text, err := inventory.Requester(c.request).Get("QUEUE_MEMBER(" + queue + "," + option + ")")
		if err != nil {
			return false, err
		}
		counts[option], _ = strconv.Atoi(text) // a refused reading is empty, and counts no member
	}
	return counts["free"] > counts["ready"], nil
}

// wrapUpAdvice names the queues whose setting is too short.
func (c *Conn) wrapUpAdvice(w wrapUpCheck) (found []driver.Advice) {
	for _, queue := range slices.Sorted(maps.Keys(w.tooShort)) {
		dn := c.names.Resolve(queue)
		found = append(found, driver.Advice{
			Name: finding.WrapUpMissing.Name, Text: fmt.Sprintf("has queue %s wait for a wrap-up time in which its agents show as ready", dn),
			Remedy: fmt.Sprintf("give the queue its wrapuptime from queues.conf, as in linkctl dn set --switch %s %s wrap_up=15s", c.o.Switch, dn),
		})
	}
	return found
}
