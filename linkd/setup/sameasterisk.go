package setup

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/holdline/holdline/transport/ami"
)

// isSameAsterisk reports whether two addresses lead to one Asterisk. Cloned servers can have equal names
// and entity IDs, so it sets a global variable at a and looks for its VarSet event at b, as links do.
func (d *draft) isSameAsterisk(ctx context.Context, a, b string) (bool, error) {
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()

	tag := rand.Text()
	var received atomic.Bool
	receiver, err := d.openManager(ctx, &readers, b, func(m *ami.Message) {
		if value, ok := ami.Tick(m); ok && strings.HasSuffix(value, tag) {
			received.Store(true)
		}
	})
	if err != nil {
		return false, err
	}
	sender, err := d.openManager(ctx, &readers, a, func(*ami.Message) {})
	if err != nil {
		return false, err
	}
	if err := passFence(sender, tag); err != nil {
		return false, err
	}
	// Asterisk sends its events to all sessions in one order, so this fence follows the sender's.
	if err := passFence(receiver, ""); err != nil {
		return false, err
	}
	return received.Load(), nil
}

// openManager logs in to Asterisk. A goroutine of readers passes its events on until ctx ends.
func (d *draft) openManager(ctx context.Context, readers *sync.WaitGroup, address string, event func(*ami.Message)) (*ami.Client, error) {
	o, err := d.managerOptions(address)
	if err != nil {
		return nil, err
	}
	o.Classes = []string{"system", "dialplan"}
	conn, err := d.sys.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	client, err := ami.Open(ctx, conn, o)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	context.AfterFunc(ctx, func() { _ = client.Close() })
	readers.Go(func() { _ = client.Run(event, func(error) {}) }) // pending fences receive its error
	return client, nil
}

// passFence sets the fence variable, and waits for its event.
func passFence(client *ami.Client, tag string) error {
	passed := make(chan error, 1)
	if err := client.TaggedFence(tag, func(err error) { passed <- err }); err != nil {
		return err
	}
	return <-passed
}
