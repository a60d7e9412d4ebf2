package cstaface

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// A registration is a client's order for the switch's status.
type registration struct {
	id     string          // sysStatRegisterID, "" = none
	filter map[string]bool // what is left out
}

// systemStatus is our SystemStatus for this association.
func (a *association) systemStatus(status string) *writer {
	return a.message("SystemStatus", "sysStatRegisterID", a.status.id, "systemStatus", status)
}

// changeStatus tells every client of a status, unless its registration filters it out.
func (f *Face) changeStatus(status string) error {
	if !slices.Contains(statuses, status) {
		return fmt.Errorf("change the status: %q is not a systemStatus value", status)
	}
	f.status = status
	if status == "overloadRelieved" || status == "messagesLost" {
		f.status = "normal" // these tell of a moment, not of a state
	}
	bit := status
	if bit == "messagesLost" {
		bit = "messageLost" // the filter's spelling
	}
	for _, l := range f.links {
		l.each(0, func(a *association) {
			if a.edition != 0 && !a.status.filter[bit] {
				a.ask(a.systemStatus(status))
			}
		})
	}
	return nil
}

func serveRequestSystemStatus(q *request) error {
	q.w.text("systemStatus", q.a.f.status)
	return nil
}

func serveSystemRegister(q *request) error {
	q.a.status.id = q.a.nextRef()
	q.w.text("sysStatRegisterID", q.a.status.id)
	q.setStatusFilter()
	return nil
}

func serveSystemRegisterCancel(q *request) error {
	if err := q.registered(); err != nil {
		return err
	}
	q.a.status = registration{}
	return nil
}

func serveChangeSysStatFilter(q *request) error {
	if err := q.registered(); err != nil {
		return err
	}
	q.w.wide = true
	q.setStatusFilter()
	return nil
}

// registered checks that a request is about the client's registration.
func (q *request) registered() error {
	if id := q.a.status.id; id == "" || q.n.Value("sysStatRegisterID") != id {
		return model.Operation("invalidCrossRefID")
	}
	return nil
}

// setStatusFilter answers with the bits that are now filtered out, in the standard's order.
func (q *request) setStatusFilter() {
	q.a.status.filter = map[string]bool{}
	var out []*xmltree.Node
	if n := q.n.Get("requestedStatusFilter"); n != nil {
		for _, bit := range n.Children {
			if bit.True() != q.a.f.opt.InvertFilter {
				q.a.status.filter[bit.Name] = true
				out = append(out, bit)
			}
		}
	}
	if len(out) > 0 {
		q.w.within("actualStatusFilter", func() {
			for _, bit := range out {
				q.w.boolean(bit.Name, true)
			}
		})
	}
}

// abortRegistration ends the client's registration from the switch's side.
func (a *association) abortRegistration() {
	if a.status.id == "" {
		return
	}
	a.tell(a.message("SystemRegisterAbort", "sysStatRegisterID", a.status.id))
	a.status = registration{}
}

// serveEscape echoes how many elements the private data had.
func serveEscape(q *request) error {
	if err := q.privateCalls(q.n.Get("privateData")); err != nil {
		return err
	}
	count := 0
	if private := q.n.Get("privateData", "private"); private != nil {
		count = len(private.Children)
	}
	q.w.within("extensions", func() { q.w.data("privateData", []byte(strconv.Itoa(count))) })
	return nil
}
