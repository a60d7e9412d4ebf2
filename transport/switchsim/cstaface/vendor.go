package cstaface

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// Vendor holds the habits of particular vendors' switches. The zero value has none.
type Vendor struct {
	// FreeAfter is how long an association that was not ended in good order still counts for
	// MaxAssociations. A surplus association is rejected without a reason.
	FreeAfter time.Duration
	// FromOne numbers the switch's own requests from 1, so that they collide with the client's.
	FromOne bool
	// Heartbeat is the interval of an Escape that must get no response; 0: there is none.
	Heartbeat time.Duration
	// CallIDs is the form of call IDs: "", "two_bytes" or "four_hex". Those two wrap around after a few calls.
	CallIDs string
	// PrivateCalls refuses an Escape whose private data has the callID of no live call.
	PrivateCalls bool
	// DeviceNumbers accepts DeviceNumberBase plus a device's number for it. Messages have the digits.
	DeviceNumbers bool
	// OneOldCall names only its own call in the Transferred of the device that a call is transferred to.
	OneOldCall bool
	// CallRecords has StartCDRTransmission, in XML only. Unacknowledged records are sent again after each start.
	CallRecords bool

	// SessionDevices accepts a device only as its number and SessionSuffix, after the session's
	// GetDeviceId. Messages have that ID in lower case.
	SessionDevices bool
	// PrivateInversion obeys invertFilter in the private data of MonitorStart.
	PrivateInversion bool
	// Exceptions refuses call control with CSTAException.
	Exceptions bool
}

// Parts of the vendors' device IDs.
const (
	DeviceNumberBase = 0x01110000
	SessionSuffix    = ":CM1:0.0.0.0:0"
	sessionNamespace = "http://www.avaya.com/csta"
)

// firstWrapped is the ID of call 0 in the forms of 16 bits.
const firstWrapped = 0xfff8

// callID writes a call ID in the vendor's form, as the BER bridge has such bytes in XML.
func (v *Vendor) callID(name string) string {
	n := uint16(model.ParseCallID(name) + firstWrapped)
	switch {
	case v.CallIDs == "four_hex":
		return strconv.Itoa(int(binary.BigEndian.Uint32(fmt.Appendf(nil, "%04X", n))))
	case v.CallIDs != "two_bytes":
		return name
	case n&0xff == 0 && n>>8 > ' ' && n>>8 <= '~':
		return string(rune(n >> 8))
	}
	return fmt.Sprintf("0x%04x", n)
}

// named finds the live call that has an ID on a link, or nil.
func (f *Face) named(link int, id string) *model.Call {
	calls := &f.s.Model.Calls
	if f.opt.Vendor.CallIDs == "" {
		return calls.Live(f.numbers.call(f.opt.Rename.Named(link, id)))
	}
	for _, c := range calls.All() {
		if f.opt.Vendor.callID(f.opt.Rename.Name(link, f.numbers.of(c.ID))) == id {
			return c
		}
	}
	return nil
}

// spell writes one of the switch's devices.
func (v *Vendor) spell(device string) string {
	if _, err := strconv.ParseUint(device, 10, 32); err != nil || !v.SessionDevices {
		return device
	}
	return device + strings.ToLower(SessionSuffix)
}

// readDevices replaces the vendor's device IDs in a request by the model's.
func (a *association) readDevices(n *xmltree.Node) {
	for _, child := range n.Children {
		a.readDevices(child)
	}
	if len(n.Children) > 0 || n.Name != "snapshotObject" && n.Name != "newDestination" && !slices.Contains(deviceElements, n.Name) {
		return
	}
	v, id := &a.f.opt.Vendor, strings.ToUpper(n.Value())
	number, err := strconv.Atoi(id)
	switch device, suffixed := strings.CutSuffix(id, SessionSuffix); {
	case v.DeviceNumbers && err == nil && number>>16 == DeviceNumberBase>>16:
		n.Text = strconv.Itoa(number - DeviceNumberBase)
	case v.SessionDevices && suffixed && a.devices[device]:
		n.Text = device
	case v.SessionDevices && a.f.s.Model.Own(id) != nil:
		n.Text = "not requested in this session"
	}
}

// vendorServices are those that only a vendor's habit adds.
var vendorServices = map[string]struct {
	has   func(*Vendor) bool
	serve service
}{
	"GetDeviceId":          {func(v *Vendor) bool { return v.SessionDevices }, serveGetDeviceID},
	"StartCDRTransmission": {func(v *Vendor) bool { return v.CallRecords }, serveStartRecords},
	"StopCDRTransmission":  {func(v *Vendor) bool { return v.CallRecords }, serveStopRecords},
}

// serveVendors serves a message of those services, and reports whether it was one.
func (a *association) serveVendors(id int, n *xmltree.Node) bool {
	if record, sent := a.reports[id]; sent && n.Name == "CDRReportResponse" {
		delete(a.reports, id)
		a.f.unacknowledged = model.Without(a.f.unacknowledged, record)
		return true
	}
	s, ok := vendorServices[n.Name]
	if !ok || !s.has(&a.f.opt.Vendor) {
		return false
	}
	q := a.record(id, n)
	q.w = (&writer{root: n.Name + "Response"}).begin(n.Space)
	q.settle(s.serve(q))
	q.finish()
	return true
}

func serveGetDeviceID(q *request) error {
	device := q.n.Value("extension")
	if q.m.Own(device) == nil || q.n.Space != sessionNamespace || !strings.EqualFold(q.n.Value("switchName"), "CM1") {
		return model.ErrDevice
	}
	q.a.devices[device] = true
	q.w.text("device", device+SessionSuffix)
	return nil
}

func serveStartRecords(q *request) error {
	a := q.a
	a.records = fmt.Sprint(a.id, ".", a.nextRef())
	q.w.text("cdrCrossRefID", a.records)
	q.then = func() {
		for _, record := range a.f.unacknowledged {
			a.report(record)
		}
	}
	return nil
}

func serveStopRecords(q *request) error {
	if q.a.records == "" || q.n.Value("cdrCrossRefID") != q.a.records {
		return model.Operation("invalidCrossRefID")
	}
	q.a.records = ""
	return nil
}

// maxRecords bounds the unacknowledged call records. The oldest is dropped.
const maxRecords = 100

// recordCall makes the record of a call that has ended.
func (f *Face) recordCall(ev *model.Event) {
	if !f.opt.Vendor.CallRecords || ev.Kind != model.EvCallCleared {
		return
	}
	f.unacknowledged = append(f.unacknowledged[max(0, len(f.unacknowledged)+1-maxRecords):], ev.Seq)
	for _, l := range f.links {
		l.each(0, func(a *association) { a.report(ev.Seq) })
	}
}

func (a *association) report(record uint64) {
	if a.records == "" {
		return
	}
	w := a.message("CDRReport", "cdrCrossRefID", a.records, "numberOfRecordsSent", "1")
	w.within("cdrInfo", func() {
		w.within("cDRInformationItem", func() { w.text("recordNumber", strconv.FormatUint(record, 10)) })
	})
	a.ask(w)
	a.reports[a.lastOwn] = record
}

// beat sends the heartbeats.
func (a *association) beat() {
	a.f.s.Model.After(a.f.opt.Vendor.Heartbeat, func() {
		if a.ended {
			return
		}
		if a.edition != 0 {
			w := a.message("Escape")
			w.data("privateData", []byte("heartbeat"))
			a.tell(w)
		}
		a.beat()
	})
}

// holdPlace keeps counting an association that has ended.
func (a *association) holdPlace() {
	if d := a.f.opt.Vendor.FreeAfter; d > 0 && !a.surplus {
		a.link.held++
		a.f.s.Model.After(d, func() { a.link.held-- })
	}
}

// privateCalls checks the call IDs in private data.
func (q *request) privateCalls(n *xmltree.Node) error {
	if n == nil || !q.a.f.opt.Vendor.PrivateCalls {
		return nil
	}
	if n.Name == "callID" && q.a.f.named(q.a.link.Number, n.Value()) == nil {
		return model.ErrCall
	}
	for _, child := range n.Children {
		if err := q.privateCalls(child); err != nil {
			return err
		}
	}
	return nil
}

// inverts reports whether true means "send it" in a request's monitor filter.
func (q *request) inverts() bool {
	o := &q.a.f.opt
	return o.InvertFilter || o.Vendor.PrivateInversion && q.n.Get("extensions", "privateData", "private", "AvayaEvents").True("invertFilter")
}

// exception is the vendor's negative response to a request; nil if it has the standard's.
func (q *request) exception(refusal *model.Refusal) *writer {
	if !q.a.f.opt.Vendor.Exceptions || strings.HasPrefix(q.n.Name, "Monitor") || strings.HasPrefix(q.n.Name, "Snapshot") || strings.HasPrefix(q.n.Name, "Get") {
		return nil
	}
	w := (&writer{root: "CSTAException"}).begin(sessionNamespace)
	w.text("message", refusal.Value)
	return w
}

// asSeenBy is an event as a device's monitor gets it.
func (v *Vendor) asSeenBy(device string, ev *model.Event) *model.Event {
	if !v.OneOldCall || ev.Kind != model.EvTransferred || ev.Secondary.Call == 0 || device != ev.To {
		return ev
	}
	own := *ev
	own.Conn, own.Secondary, own.List = ev.Secondary, model.Ref{}, nil
	for _, item := range ev.List {
		own.List = append(own.List, model.Merged{New: item.New})
	}
	return &own
}
