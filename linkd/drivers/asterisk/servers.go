package asterisk

import (
	"crypto/rand"
	"fmt"
	"maps"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// All links of a switch must lead to one Asterisk, or with separate_servers each to its own. Names and
// entity IDs may be equal on two servers, so a connection sets a global variable instead, which every
// connection to the same server receives.

const probeVariable = "HOLDLINE_PROBE"

// compareServers compares this connection's server with that of each other open link, once.
func (c *Conn) compareServers() {
	same := make(map[*Conn]bool)
	for range c.Every(beat) {
		maps.DeleteFunc(same, func(o *Conn, _ bool) bool { return o.Err() != nil })
		var report *string
		for _, sibling := range c.o.Siblings() {
			o, ok := sibling.(*Conn)
			if !ok {
				continue
			}
			is, known := same[o]
			if !known {
				if is, known = c.sameServer(o); !known {
					continue
				}
				if same[o] = is; !is {
					c.log.Error("links of one switch connect to different Asterisk servers: set separate_servers, or configure each as its own switch", "switch", c.o.Switch, "other", o.o.Name)
				}
			}
			if !is {
				report = new(fmt.Sprintf("%s behind links %s and %s", driver.DifferentServers, min(c.o.Name, o.o.Name), max(c.o.Name, o.o.Name)))
			}
		}
		c.otherServer.Store(report)
	}
}

// sameServer reports whether o receives a variable that c sets. It is not known if either fails.
func (c *Conn) sameServer(o *Conn) (same, known bool) {
	probe := rand.Text()
	o.WithEventLock(func() { o.probes[probe] = false })
	defer o.WithEventLock(func() { delete(o.probes, probe) })
	result := make(chan error, 1)
	succeeds := func(err error) bool {
		if err != nil {
			return false
		}
		select {
		case err = <-result:
			return err == nil
		case <-c.Done():
		case <-o.Done():
		}
		return false
	}
	set := ami.NewAction("Setvar", "Variable", probeVariable, "Value", probe)
	known = succeeds(c.ask(set, func(_ ami.Answer, err error) { result <- err })) && succeeds(o.barrier(func(err error) { result <- err }))
	o.WithEventLock(func() { same = o.probes[probe] })
	return same, known
}

// probed notes the arrival of another connection's probe. The caller must hold the event lock.
func (c *Conn) probed(m *ami.Message) {
	if _, awaited := c.probes[m.Get("Value")]; awaited {
		c.probes[m.Get("Value")] = true
	}
}

// SameServer reports whether another connection leads to the same Asterisk.
func (c *Conn) SameServer(other driver.Conn) (same, known bool) {
	o, ok := other.(*Conn)
	if !ok {
		return false, true
	}
	return c.sameServer(o)
}

// ReadCallID implements softswitch.PBX. Asterisk would log a warning for another technology than PJSIP.
func (c manager) ReadCallID(channel string) string {
	isPJSIP := false
	c.WithEventLock(func() {
		x := c.Model.Channels[channel]
		isPJSIP = x != nil && strings.HasPrefix(x.Name, "PJSIP/")
	})
	if !isPJSIP {
		return ""
	}
	result := make(chan string, 1)
	err := c.ask(ami.NewAction("Getvar", "Channel", channel, "Variable", "CHANNEL(pjsip,call-id)"), func(a ami.Answer, err error) {
		if err == nil {
			result <- a.Response.Get("Value")
		}
		close(result)
	})
	if err != nil {
		return ""
	}
	select {
	case id := <-result:
		return id
	case <-c.Done():
		return ""
	}
}
