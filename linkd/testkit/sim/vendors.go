package sim

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/cstalink/profile"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// The name of a switch profile is a trait too. The switch then has that product's habits, and the
// cluster only the profile, the address and a login.

// VendorTraits lists them.
func VendorTraits() (all []Trait) {
	for _, name := range cstaface.Products() {
		all = append(all, Trait(name))
	}
	return all
}

// product returns the run's product; no name if it has none.
func (o *Options) product() (name Trait, p cstaface.Product) {
	for _, t := range o.Traits {
		if p, ok := cstaface.ProductOf(string(t)); ok {
			return t, p
		}
	}
	return "", p
}

// implies reports whether the run's product has a trait.
func (o *Options) implies(t Trait) bool {
	name, p := o.product()
	return name != "" && (t == Relayed || t == NoLinkage || p.OneLink && (t == Cold || t == OneAssociation))
}

// productKeepalive is that of a product with a login. The retries of a rejected login last a minute, so the
// switch must notice a dead host sooner.
const productKeepalive = 5 * time.Second

// endsLinkSilentFor reports whether the run's product can end a link that is silent for so long. It does so at its
// third check without a message, and the last message can precede the silence by a second.
func (o *Options) endsLinkSilentFor(silence time.Duration) bool {
	_, p := o.product()
	return p.FreeAfter > 0 && silence+time.Second >= 3*productKeepalive
}

// setUpProduct gives the switch its product's habits, and the cluster the profile.
func (d *domain) setUpProduct(o *cstaface.Options, j *streams.Judge) error {
	name, p := d.o.product()
	p.Apply(o)
	o.NoLinkage, o.TapEdition = true, p.Edition
	d.o.Settings += fmt.Sprintf("\nprofile = %q", name)
	if p.Framing == "" {
		return nil
	}
	var login cstaber.Login
	if p.FreeAfter > 0 {
		login, o.Keepalive = cstaber.Login{User: "holdline", Password: "secret"}, productKeepalive
		file := filepath.Join(d.o.Dir, "login")
		if err := os.WriteFile(file, []byte(login.User+":"+login.Password), 0o600); err != nil {
			return err
		}
		d.o.Settings += fmt.Sprintf("\nlogin_file = %q", file)
	}
	d.judge, o.Tap = berJudge{j}, berJudge{j}.Sent
	o.Wrap = func(nc net.Conn) net.Conn {
		return cstaber.Accept(nc, &cstaber.Endpoint{Framing: cstaber.Framing(p.Framing)}, login.User, login.Password)
	}
	return nil
}

// spacesProbes reports whether the run's profile sets status_interval.
func (o *Options) spacesProbes() bool {
	name, _ := o.product()
	return profile.Of(profile.Name(name)).Settings["status_interval"] != ""
}

// renamesDevices reports whether clients name devices otherwise than by their digits.
func (o *Options) renamesDevices() bool {
	_, p := o.product()
	return p.DeviceNumbers || p.SessionDevices
}

// dn is the name by which clients and the configuration know a device.
func (d *domain) dn(device string) string {
	n, _ := strconv.Atoi(device)
	switch _, p := d.o.product(); {
	case p.DeviceNumbers:
		return strconv.Itoa(cstaface.DeviceNumberBase + n)
	case p.SessionDevices:
		return device + cstaface.SessionSuffix
	}
	return device
}

// dns are the blocks of the stations.
func (d *domain) dns() string {
	if !d.o.renamesDevices() {
		return fmt.Sprintf("dn_range {\nfrom = \"1000\"\nto = \"%d\"\n}\ndn %q {}", 1000+agents-1, requester)
	}
	var blocks strings.Builder
	for _, device := range append(slices.Clone(d.devices[:agents]), requester) {
		fmt.Fprintf(&blocks, "dn %q {}\n", d.dn(device))
	}
	return blocks.String()
}

// dial opens a connection of the T-Server.
func (d *domain) dial(ctx context.Context, address string) (net.Conn, error) {
	nc, err := (&stack{network: d.w.net, ip: clientIP}).dial(ctx, address)
	if err != nil || !d.o.renamesDevices() {
		return nc, err
	}
	return &vendorsClient{Conn: nc, d: d}, nil
}

// vendorsClient lets the T-Server and the judge, which know only digits, act as a vendor's client.
type vendorsClient struct {
	net.Conn
	d      *domain
	unread []byte
}

var (
	requestedDevice = regexp.MustCompile(`<(deviceObject|snapshotObject|device)>\d{4}`)
	reportedDevice  = regexp.MustCompile(`(?i)>(\d{4}:CM1:0\.0\.0\.0:0|1789\d{4})<`)
)

// invertedFilter asks for every event of the simulated switch in the way of most clients of AES.
var invertedFilter = func() string {
	const all = csta.FilterPartiallyInService<<1 - 1
	body, _ := csta.Append(nil, &csta.MonitorStart{
		MonitorObject: csta.MonitorObject{DeviceObject: csta.DeviceID{Value: "1"}}, RequestedMonitorFilter: csta.MonitorFilter{Present: all, Set: all},
	}, csta.Ed4)
	return regexp.MustCompile(`<requestedMonitorFilter>.*</requestedMonitorFilter>`).FindString(string(body)) + "<monitorType>device</monitorType>" +
		"<extensions><privateData><private><AvayaEvents><invertFilter>true</invertFilter></AvayaEvents></private></privateData></extensions>"
}()

// reframe puts another body behind a frame's header.
func reframe(header, body []byte) []byte {
	frame := slices.Concat(header[:csta.HeaderLen], body)
	binary.BigEndian.PutUint16(frame[2:], uint16(len(frame)))
	return frame
}

// Write takes one frame.
func (c *vendorsClient) Write(frame []byte) (int, error) {
	body := requestedDevice.ReplaceAllFunc(frame[csta.HeaderLen:], func(m []byte) []byte {
		digits := len(m) - 4
		return append(m[:digits:digits], c.d.dn(string(m[digits:]))...)
	})
	if _, p := c.d.o.product(); p.PrivateInversion {
		body = bytes.Replace(body, []byte("<monitorType>device</monitorType>"), []byte(invertedFilter), 1)
	}
	_, err := c.Conn.Write(reframe(frame, body))
	return len(frame), err
}

func (c *vendorsClient) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		header := make([]byte, csta.HeaderLen)
		if _, err := io.ReadFull(c.Conn, header); err != nil {
			return 0, err
		}
		body := make([]byte, int(binary.BigEndian.Uint16(header[2:]))-csta.HeaderLen)
		if _, err := io.ReadFull(c.Conn, body); err != nil {
			return 0, err
		}
		c.unread = reframe(header, reportedDevice.ReplaceAllFunc(body, func(m []byte) []byte {
			if n, err := strconv.Atoi(string(m[1 : len(m)-1])); err == nil {
				return fmt.Appendf(nil, ">%d<", n-cstaface.DeviceNumberBase)
			}
			return append(m[:5:5], '<')
		}))
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}
