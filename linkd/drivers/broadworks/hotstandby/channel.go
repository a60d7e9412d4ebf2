package hotstandby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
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

// channelState is the state of a channel.
type channelState int32

const (
	// serving is the node's present channel. Its end fails its path.
	serving channelState = iota
	// moving awaits a successor, which the set may already list.
	moving
	// retiring has a successor, and is read until the server confirms its deletion.
	retiring
)

// channel is the channel of a node's own set. It acknowledges each event at once.
//
// It has a connection of its own, which is never claimed. So it can outlive the one whose path it takes, and
// has the same rules for a silent XSP, a refusing XSP and a rejected password.
type channel struct {
	conn   *xsp.Conn
	owner  *standby
	path   *path
	stream *xsp.Channel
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

func openChannel(s *standby, p *path) (*channel, error) {
	conn, err := p.conn.Clone(NamesOf(p.o.Shared, p.o.State.Node()))
	if err != nil {
		return nil, err
	}
	stream, err := conn.OpenFirstChannel(p.conn.Context())
	if err != nil {
		conn.Close()
		return nil, conn.OpenError(err)
	}
	ch := &channel{conn: conn, owner: s, path: p, stream: stream, read: make(chan struct{})}
	conn.Start()
	conn.Go(ch.readStream)
	conn.Go(func() { conn.WatchSilence(ch.openStream) })
	conn.Go(ch.keepControllerReady)
	return ch, nil
}

// openStream returns nil once the stream has ended.
func (ch *channel) openStream() *xsp.Channel {
	if !ch.stream.IsOpen() {
		return nil
	}
	return ch.stream
}

// close deletes the channel, if it is still open, and ends its connection.
func (ch *channel) close() {
	if ch.stream.IsOpen() {
		ch.conn.Leave(ch.stream)
	} else {
		ch.conn.Leave()
	}
	ch.conn.Close()
}

func (ch *channel) is(state channelState) bool { return channelState(ch.state.Load()) == state }

// enter changes the state of a channel, which may be nil.
func (ch *channel) enter(state channelState) {
	if ch != nil {
		ch.state.Store(int32(state))
	}
}

// readStream returns when the channel's connection has ended.
func (ch *channel) readStream() {
	defer ch.stream.Close()
	err := ch.stream.Read(ch.deliver)
	terminated, _ := errors.AsType[*xsi.TerminatedError](err)
	if ch.is(retiring) && terminated != nil && terminated.Reason == xsi.ExplicitDelete {
		close(ch.read)
		<-ch.conn.Done() // its last events may still be acknowledged
		return
	}
	ch.conn.End(fmt.Errorf("event channel lost: %w", err))
	ch.owner.set.Interrupt()
	close(ch.read)
	if !ch.is(retiring) {
		ch.path.role.channelLost(ch.conn.Err())
	}
	ch.owner.wake.Raise()
}

func (ch *channel) deliver(e *xsi.SubscriptionEvent) {
	ch.stream.Acknowledge(e.EventID, xsi.StatusDelivered)
	ch.path.conn.NoteServed()
	ch.owner.set.Receive(e)
}

// retire deletes a channel that has a successor, and waits for its last event.
func (ch *channel) retire() {
	ch.enter(retiring)
	limit := ch.conn.After(xsp.Goodbye, func() { ch.conn.End(driver.ErrTimeout) })
	defer limit.Stop()
	if err := ch.stream.Delete(ch.conn.Context()); err != nil {
		ch.conn.End(err)
	}
	<-ch.read
}

// closeWhenIdle lets a retired channel's connection finish its requests.
func (ch *channel) closeWhenIdle() {
	defer ch.close()
	ch.conn.After(ch.conn.Options().RequestTimeout, func() { ch.conn.End(driver.ErrClosed) })
	for ch.conn.Sleep(reviewEvery) {
		if n := ch.conn.Base.Info(); n.Outstanding+n.Waiting == 0 {
			return
		}
	}
}

// watchSet makes sure that the set has this channel and no other. A server that has not noticed the loss of an
// earlier one still sends it a share of the events.
func (ch *channel) watchSet() {
	for pause := time.Duration(0); ch.conn.Sleep(pause) && !ch.is(retiring); {
		pause = strayPoll
		all, err := ch.conn.ListChannels(ch.conn.Context())
		if err != nil && !xsp.Refused(err) {
			continue
		}
		if !ch.is(serving) || ch.conn.Err() != nil {
			continue
		}
		ch.stream.CheckListed(all)
		if ch.deleteStrays(all) {
			pause = ch.conn.Options().Heartbeat
			ch.owner.set.Resume(ch.owner.host.Record(ch.conn.Options().Link))
		}
	}
}

// deleteStrays reports whether no other channel is left.
func (ch *channel) deleteStrays(listed []xsi.Channel) (alone bool) {
	strays := slices.DeleteFunc(listed, func(c xsi.Channel) bool { return c.ChannelID == ch.stream.ID() })
	for _, stray := range strays {
		ch.owner.set.Interrupt()
		at := min(max(stray.Weight-xsp.FirstWeight, 0), len(ch.conn.Options().Servers)-1)
		if err := ch.conn.DeleteChannelAt(at, stray.ChannelID); err != nil {
			ch.conn.Log.Debug("cannot delete a lost event channel", "channel", stray.ChannelID, "error", err)
			return false
		}
	}
	return true
}

// keepControllerReady sets the node's application controller to ready once the cluster routes calls. The route
// points' failure policy then does not apply while the leader is being replaced.
func (ch *channel) keepControllerReady() {
	if ch.conn.Options().Controller == "" {
		return
	}
	for pause := time.Duration(0); ch.conn.Sleep(pause); {
		pause = readyRetry
		if ch.path.o.State.OnTrial() || !ch.owner.host.MayMirror() {
			continue
		}
		err := ch.conn.Client.SetApplicationController(ch.conn.Context(), ch.conn.Options().Controller, xsi.ControllerReady)
		if err == nil {
			ch.unready.Store(nil)
			ch.ready.Store(true)
			return
		}
		if xsp.Refused(err) {
			ch.unready.Store(new(xsp.Reason(err)))
			pause = ch.conn.Options().Heartbeat
		}
	}
}

// awaitsController reports whether route points would fail if they depended on this channel's set.
func (ch *channel) awaitsController() bool {
	return ch.conn.Options().Controller != "" && !ch.ready.Load() && !ch.path.o.State.OnTrial()
}

// probe sends a heartbeat.
func (ch *channel) probe(ctx context.Context) error {
	if ch.unansweredFor(ch.probedAt.Load()) == 0 {
		ch.probedAt.Store(new(time.Now()))
	}
	return ch.stream.Heartbeat(ctx)
}

// isInDoubt reports whether the channel may have stopped delivering events.
func (ch *channel) isInDoubt() bool {
	unanswered := max(ch.unansweredFor(ch.probedAt.Load()), ch.unansweredFor(ch.conn.PingedAt()))
	return ch.conn.Err() != nil || unanswered > lateProbe+2*ch.conn.Base.Info().RTT
}

// unansweredFor returns the age of a heartbeat, or 0 if the stream has delivered something since. sent may be nil.
func (ch *channel) unansweredFor(sent *time.Time) time.Duration {
	if sent == nil || ch.stream.Quiet() <= time.Since(*sent) {
		return 0
	}
	return time.Since(*sent)
}
