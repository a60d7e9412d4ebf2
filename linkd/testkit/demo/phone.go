package demo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// phone keeps somebody at your phone: a caller who waits until you transfer them.
func (d *Demo) phone(ctx context.Context) {
	for n := 0; ; n++ {
		_, _ = d.scene.Switch.Do(switchsim.Move{Action: "inbound", Device: caller(n), To: you}) // refused while they are elsewhere
		if d.waitFor(ctx, "alerting") != nil || sleep(ctx, time.Second) != nil {
			return
		}
		if err := d.request(ctx, "AnswerCall", "callToBeAnswered", ""); err != nil {
			fmt.Fprintln(d.out, err)
		}
		if d.waitFor(ctx, "connected") != nil || d.waitFor(ctx, "") != nil || sleep(ctx, 3*time.Second) != nil {
			return
		}
	}
}

// waitFor waits until your phone is in a state; empty: it has no call.
func (d *Demo) waitFor(ctx context.Context, state string) error {
	for {
		d.mu.Lock()
		now := d.seen.You
		d.mu.Unlock()
		if now.DN != "" && (now.State == state || state == "" && now.Call == 0) {
			return nil
		}
		if err := sleep(ctx, lookEvery); err != nil {
			return err
		}
	}
}

// request asks for a service on your call, as your desktop does: through a T-Server and Holdline.
// While nobody leads it is asked for again.
func (d *Demo) request(ctx context.Context, service, call, more string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for ctx.Err() == nil {
		d.mu.Lock()
		now := d.seen.You
		d.mu.Unlock()
		if now.Call == 0 {
			return errors.New("your phone has no call to transfer")
		}
		connection := fmt.Sprintf("<%s><callID>%d</callID><deviceID>%s</deviceID></%[1]s>", call, now.Call, you)
		if err = d.survivors()[0].Ask(ctx, service, connection+more); err == nil {
			return nil
		}
		_ = sleep(ctx, 100*time.Millisecond)
	}
	return err
}

// transfer hands your caller to an agent who is free.
func (d *Demo) transfer(ctx context.Context) error {
	d.mu.Lock()
	to := ""
	for _, a := range d.seen.Agents {
		if a.Call == 0 && a.State == "ready" {
			to = a.DN
			break
		}
	}
	d.mu.Unlock()
	if to == "" {
		return errors.New("no agent is ready")
	}
	if err := d.request(ctx, "SingleStepTransferCall", "activeCall", "<transferredTo>"+to+"</transferredTo>"); err != nil {
		return err
	}
	d.work.Go(func() { // they talk for a while
		if sleep(ctx, 25*time.Second) == nil {
			_, _ = d.scene.Switch.Do(switchsim.Move{Action: "clear", Device: to})
		}
	})
	return nil
}
