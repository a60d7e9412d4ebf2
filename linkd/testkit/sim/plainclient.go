package sim

import (
	"bufio"
	"context"
	"io"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
)

const plainIP = "10.0.9.3"

// plainClient reads the switch's last link without Holdline, and never gives its connection up.
type plainClient struct {
	d        *domain
	ip       string
	received func(kind string)
}

func (c plainClient) address() string { return c.d.linkAddress(c.d.o.links() - 1) }
func (c plainClient) sockets() *stack { return &stack{network: c.d.w.net, ip: c.ip} }

func plainCSTA(ctx context.Context, c plainClient) {
	tserver.New(tserver.Options{
		Name: "plain client", Links: []string{c.address()}, Devices: c.d.devices, Stays: true, Gaps: true, Patience: time.Minute,
		Dial: c.sockets().dial, Tap: func(device string, _ int, _ []byte) { c.received(device) },
	}).Run(ctx)
}

func plainAMI(ctx context.Context, c plainClient) {
	c.readLines(ctx, "Action: Login\r\nUsername: cti\r\nSecret: secret\r\nEvents: call\r\n\r\n", "Event: ")
}

func plainESL(ctx context.Context, c plainClient) {
	c.readLines(ctx, "auth secret\n\nevent plain CHANNEL_CREATE CHANNEL_ANSWER CHANNEL_HOLD CHANNEL_HANGUP\n\n", "Event-Name: ")
}

// readLines logs in, and takes each line with a prefix for an event.
func (c plainClient) readLines(ctx context.Context, login, prefix string) {
	nc, err := c.sockets().dial(ctx, c.address())
	if err == nil {
		context.AfterFunc(ctx, func() { nc.Close() })
		_, err = io.WriteString(nc, login)
	}
	if err != nil {
		c.d.w.fail("connect the plain client: %v", err)
		return
	}
	for lines := bufio.NewScanner(nc); lines.Scan(); {
		if kind, ok := strings.CutPrefix(lines.Text(), prefix); ok {
			c.received(kind)
		}
	}
}
