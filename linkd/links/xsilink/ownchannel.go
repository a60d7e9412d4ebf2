package xsilink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

const (
	// strayPoll is the period of the look at a channel set that has another channel.
	strayPoll = time.Second
	// readyRetry is the period of the attempts to set the node's application controller to ready.
	readyRetry = 2 * time.Second
	// lateProbe is how much longer than usual the response to a probe may take before the channel is in doubt.
	lateProbe = 200 * time.Millisecond
)

// channelState is the state of an ownChannel.
type channelState int32

const (
	// serving is the node's present channel. Its end fails its path.
	serving channelState = iota
	// moving awaits a successor, which the set may already list.
	moving
	// retiring has a successor, and is read until the server confirms its deletion.
	retiring
)

// ownChannel is the channel of a node's own set. It acknowledges each event at once.
//
// It has a connection of its own, which is never claimed. So it can outlive the one whose path it takes, and
// has the same rules for a silent XSP, a refusing XSP and a rejected password.
type ownChannel struct {
	*Conn
	owner  *standby
	path   *Conn
	stream *xsi.EventChannel
	state  atomic.Int32 // a channelState
	// read is closed when the stream has ended.
	read chan struct{}
	// ready is true once the server has set the application controller to ready.
	ready atomic.Bool
	// unready is why the server refuses to set the application controller to ready; nil: it does not.
	unready atomic.Pointer[string]
	// probedAt is the time of the first probe since the stream last delivered anything; nil: there was none.
	probedAt atomic.Pointer[time.Time]
}

func openOwnChannel(s *standby, path *Conn) (*ownChannel, error) {
	o := path.shared.ofNode(path.o.state().Node())
	o.Password, _ = path.password.state()
	ch := &ownChannel{Conn: newConn(o), owner: s, path: path, read: make(chan struct{})}
	err := ch.connect(func() (err error) {
		ch.stream, err = ch.channels.open(path.Context(), leadPriority)
		return ch.openError(err)
	})
	if err != nil {
		return nil, err
	}
	ctx := ch.channels.put(leadPriority, ch.stream)
	ch.Go(func() { ch.readStream(ctx) })
	ch.Go(ch.watchSilence)
	ch.Go(ch.keepControllerReady)
	return ch, nil
}

func (ch *ownChannel) is(state channelState) bool { return channelState(ch.state.Load()) == state }

// enter changes the state of a channel, which may be nil.
func (ch *ownChannel) enter(state channelState) {
	if ch != nil {
		ch.state.Store(int32(state))
	}
}

// readStream returns when the channel's connection has ended.
func (ch *ownChannel) readStream(ctx context.Context) {
	defer ch.stream.Close()
	err := ch.stream.Run(ctx, ch.deliver)
	ch.channels.noteEnd(leadPriority)
	terminated, _ := errors.AsType[*xsi.TerminatedError](err)
	if ch.is(retiring) && terminated != nil && terminated.Reason == xsi.ExplicitDelete {
		close(ch.read)
		<-ch.Done() // its last events may still be acknowledged
		return
	}
	ch.End(fmt.Errorf("event channel lost: %w", err))
	ch.owner.set.Interrupt()
	close(ch.read)
	if !ch.is(retiring) && ch.path.readsOwnSet {
		ch.path.End(ch.Err()) // another node may have the missing events, so this one must not simply go on
	}
	ch.owner.wake.Raise()
}

func (ch *ownChannel) deliver(d xsi.Delivery) {
	e := ch.inbox.eventOf(ch.stream, d)
	if e == nil {
		return
	}
	ch.inbox.acks.answer(ack{ch.stream, strings.Clone(e.EventID), xsi.StatusDelivered})
	ch.path.service.served()
	ch.owner.set.Receive(e)
}

// retire deletes a channel that has a successor, and waits for its last event.
func (ch *ownChannel) retire() {
	ch.enter(retiring)
	limit := ch.After(goodbye, func() { ch.End(driver.ErrTimeout) })
	defer limit.Stop()
	if err := ch.stream.Delete(ch.Context()); err != nil {
		ch.End(err)
	}
	<-ch.read
}

// closeWhenIdle lets a retired channel's connection finish its requests.
func (ch *ownChannel) closeWhenIdle() {
	defer ch.Close()
	ch.After(ch.o.RequestTimeout, func() { ch.End(driver.ErrClosed) })
	for ch.Pause(reviewEvery) {
		if n := ch.Line.Info(); n.Outstanding+n.Waiting == 0 {
			return
		}
	}
}

// watchSet makes sure that the set has this channel and no other. A server that has not noticed the loss of an
// earlier one still sends it a share of the events.
func (ch *ownChannel) watchSet() {
	for pause := time.Duration(0); ch.Pause(pause) && !ch.is(retiring); {
		pause = strayPoll
		began := time.Now()
		all, err := ch.client.ChannelSet(ch.Context(), ch.o.SetID)
		if ch.took(began, err) != nil && !refused(err) {
			continue
		}
		if !ch.is(serving) || ch.Err() != nil {
			continue
		}
		ch.channels.compare(all)
		if ch.deleteStrays(all) {
			pause = ch.o.Heartbeat
			ch.owner.set.Resume(ch.owner.host.Record(ch.o.Link))
		}
	}
}

// deleteStrays reports whether no other channel is left.
func (ch *ownChannel) deleteStrays(listed []xsi.Channel) (alone bool) {
	strays := slices.DeleteFunc(listed, func(c xsi.Channel) bool { return c.ChannelID == ch.stream.ID() })
	for _, stray := range strays {
		ch.owner.set.Interrupt()
		server := min(max(stray.Weight-firstWeight, 0), len(ch.o.Servers)-1)
		if err := ch.channels.deleteAt(server, stray.ChannelID); err != nil {
			ch.log.Debug("cannot delete a lost event channel", "channel", stray.ChannelID, "error", err)
			return false
		}
	}
	return true
}

// keepControllerReady sets the node's application controller to ready once the cluster routes calls. The route
// points' failure policy then does not apply while the leader is being replaced.
func (ch *ownChannel) keepControllerReady() {
	if ch.o.Controller == "" {
		return
	}
	for pause := time.Duration(0); ch.Pause(pause); {
		pause = readyRetry
		if ch.o.state().OnTrial() || !ch.owner.host.MayMirror() {
			continue
		}
		err := ch.client.SetApplicationController(ch.Context(), ch.o.Controller, xsi.ControllerReady)
		if err == nil {
			ch.unready.Store(nil)
			ch.ready.Store(true)
			return
		}
		if refused(err) {
			ch.unready.Store(new(reasonOf(err)))
			pause = ch.o.Heartbeat
		}
	}
}

// awaitsController reports whether route points would fail if they depended on this channel's set.
func (ch *ownChannel) awaitsController() bool {
	return ch.o.Controller != "" && !ch.ready.Load() && !ch.o.state().OnTrial()
}

// probe sends a heartbeat.
func (ch *ownChannel) probe(ctx context.Context) error {
	if ch.unansweredFor(ch.probedAt.Load()) == 0 {
		ch.probedAt.Store(new(time.Now()))
	}
	return ch.stream.Heartbeat(ctx)
}

// isInDoubt reports whether the channel may have stopped delivering events.
func (ch *ownChannel) isInDoubt() bool {
	unanswered := max(ch.unansweredFor(ch.probedAt.Load()), ch.unansweredFor(ch.silence.pingedAt.Load()))
	return ch.Err() != nil || unanswered > lateProbe+2*ch.Line.Info().RTT
}

// unansweredFor returns the age of a heartbeat, or 0 if the stream has delivered something since. sent may be nil.
func (ch *ownChannel) unansweredFor(sent *time.Time) time.Duration {
	if sent == nil || ch.stream.Quiet() <= time.Since(*sent) {
		return 0
	}
	return time.Since(*sent)
}
