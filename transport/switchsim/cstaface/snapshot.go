package cstaface

import "github.com/holdline/holdline/transport/switchsim/model"

func serveSnapshotDevice(q *request) error {
	device := q.n.Value("snapshotObject")
	if q.m.Own(device) == nil {
		return model.ErrDevice
	}
	q.a.clearStale(device)
	var infos [][]byte
	for _, c := range q.m.Calls.At(device) {
		infos = append(infos, q.w.part("snapshotDeviceResponseInfo", func(w *writer) {
			w.connection("connectionIdentifier", model.Ref{Call: c.ID, Device: device})
			w.party("endpointDevice", c.Far(device), c.Calling)
			w.within("localCallState", func() {
				w.within("compoundCallState", func() {
					w.text("localConnectionState", string(c.State(device)))
					for _, k := range c.Conns {
						if k.Device != device {
							w.text("localConnectionState", string(k.State))
						}
					}
				})
			})
			w.callLinkage("callLinkageData", c.Linkage)
		}))
	}
	q.snapshot(infos)
	return nil
}

func serveSnapshotCall(q *request) error {
	c, err := q.call(q.n.Get("snapshotObject"))
	if err != nil {
		return err
	}
	var infos [][]byte
	for _, k := range c.Conns {
		infos = append(infos, q.w.part("snapshotCallResponseInfo", func(w *writer) {
			w.party("deviceOnCall", k.Device, c.Calling)
			w.connection("callIdentifier", model.Ref{Call: c.ID, Device: k.Device})
			w.text("localConnectionInfo", string(k.State))
		}))
	}
	q.snapshot(infos)
	q.w.party("callingDevice", c.Calling, c.Calling)
	q.w.device("calledDevice", c.Called)
	q.w.data("correlatorData", c.Correlator)
	q.w.callLinkage("callLinkageData", c.Linkage)
	return nil
}

// part writes an element that a message will have later.
func (w *writer) part(name string, inside func(w *writer)) []byte {
	p := &writer{dialect: w.dialect}
	p.within(name, func() { inside(p) })
	return p.b
}

func (w *writer) snapshotData(infos [][]byte) {
	w.within("snapshotData", func() {
		for _, info := range infos {
			w.b = append(w.b, info...)
		}
	})
}

// snapshot answers with the whole snapshot, or with a reference if it is long; then segments follow.
func (q *request) snapshot(infos [][]byte) {
	q.w.within("crossRefIDorSnapshotData", func() {
		if len(infos) <= q.a.f.opt.SegmentItems {
			q.w.snapshotData(infos)
			return
		}
		ref := q.a.nextRef()
		q.w.text("serviceCrossRefID", ref)
		q.then = func() { q.m.After(0, func() { q.a.segments(q.n.Name+"Data", ref, infos, 1) }) }
	})
}

// segments sends the rest of a long snapshot, one piece after the other.
func (a *association) segments(message, ref string, infos [][]byte, number int) {
	for !a.ended {
		n := min(a.f.opt.SegmentItems, len(infos))
		last := n == len(infos)
		w := a.message(message, "serviceCrossRefID", ref)
		w.number("segmentID", number)
		w.boolean("lastSegment", last)
		w.snapshotData(infos[:n])
		a.tell(w)
		if last {
			return
		}
		infos, number = infos[n:], number+1
		if gap := a.f.opt.SegmentGap; gap > 0 {
			a.f.s.Model.After(gap, func() { a.segments(message, ref, infos, number) })
			return
		}
	}
}
