package cstaber

import (
	"math/bits"
	"strconv"

	"github.com/holdline/holdline/transport/csta"
)

// First bytes of the messages of ACSE (X.227).
const (
	apduAARQ = 0x60
	apduAARE = 0x61
	apduRLRQ = 0x62
	apduRLRE = 0x63
	apduABRT = 0x64
)

func isACSE(first byte) bool { return first >= apduAARQ && first <= apduABRT }

// Versions is a set of CSTA versions that an association offers or selects.
type Versions uint32

// The versions of CSTA Phase III in BER.
const (
	Edition1 Versions = 1 << 2
	ISO18052 Versions = 1 << 3
	Edition2 Versions = 1 << 4
	Edition3 Versions = 1 << 14
	Edition4 Versions = 1 << 18

	phaseIII = Edition1 | ISO18052 | Edition2 | Edition3 | Edition4
)

// Select returns the newest Phase III version of an offer; 0 if it has only others. An empty offer gets Edition2.
func (v Versions) Select() Versions {
	switch {
	case v == 0:
		return Edition2
	case v&phaseIII == 0:
		return 0
	}
	return 1 << (bits.Len32(uint32(v&phaseIII)) - 1)
}

// Results of an association.
const (
	Accepted          = 0
	RejectedPermanent = 1
	RejectedTransient = 2
)

// Diagnostics of a rejected association.
const (
	NoReason               = 1
	ContextNotSupported    = 2
	AuthenticationFailure  = 13
	AuthenticationRequired = 14
)

// The messages of ACSE are csta.Messages that have no form in XML.
type (
	// AssociateRequest is AARQ. User and Password are sent if either is set.
	AssociateRequest struct {
		csta.UnknownMessage
		Versions       Versions
		OldForm        bool // the user information has the form of Phase II
		User, Password string
	}
	// AssociateResponse is AARE.
	AssociateResponse struct {
		csta.UnknownMessage
		Result, Diagnostic int
		Versions           Versions
		OldForm            bool
	}
	// ReleaseRequest is RLRQ.
	ReleaseRequest struct{ csta.UnknownMessage }
	// ReleaseResponse is RLRE.
	ReleaseResponse struct{ csta.UnknownMessage }
	// Abort is ABRT.
	Abort struct{ csta.UnknownMessage }
)

func (*AssociateRequest) Name() string  { return "Associate" }
func (*AssociateResponse) Name() string { return "AssociateResponse" }
func (*ReleaseRequest) Name() string    { return "Release" }
func (*ReleaseResponse) Name() string   { return "ReleaseResponse" }
func (*Abort) Name() string             { return "Abort" }

// Reason describes the diagnostic.
func (r *AssociateResponse) Reason() string {
	switch r.Diagnostic {
	case 0, NoReason:
		return "no reason given"
	case ContextNotSupported:
		return "application context not supported"
	case AuthenticationFailure:
		return "authentication failure"
	case AuthenticationRequired:
		return "authentication required"
	}
	return "diagnostic " + strconv.Itoa(r.Diagnostic)
}

// Parameters of AARQ and AARE.
const (
	acseVersion        = context
	acseContext        = context | 1
	acseResult         = context | 2
	acseDiagnostic     = context | 3
	acseRequirements   = context | 10
	acseAuthentication = context | 12
	acseUserInfo       = context | 30

	oidContext  = "\x2b\x0c\x00\x81\x5a"         // 1.3.12.0.218, which Phase III kept
	oidUserInfo = "\x2b\x0c\x00\x82\x1d\x81\x48" // 1.3.12.0.285.200
)

func (d *Decoder) parseAssociation() *SyntaxError {
	var e element
	d.apdu, d.form = d.src[0], d.vendorsForm(d.src[0], 0, "ACSE")
	if err := e.read(d.src, 0, int32(min(len(d.src), MaxMessage)), 0); err != nil {
		return err
	}
	if int(e.end) != len(d.src) {
		return &SyntaxError{int(e.end), "unexpected data after the message"}
	}
	return d.element(d.unknown, -1, e, 0)
}

// find lists the nodes with a tag inside a parameter of the association. Vendors nest them differently.
func (d *Decoder) find(parameter, t tag) (found []int32) {
	for i := int32(1); i < d.nodes[0].next; i = d.nodes[i].next {
		for j := i + 1; j < d.nodes[i].next && d.nodes[i].element.tag == parameter; j++ {
			if d.nodes[j].element.tag == t {
				found = append(found, j)
			}
		}
	}
	return found
}

func (d *Decoder) association() csta.Message {
	var versions Versions
	var old bool
	if found := d.find(acseUserInfo, tagBitString); found != nil {
		versions, old = Versions(bitsOf(d.value(found[0]))), d.nodes[found[0]-1].element.tag == tagSequence
	}
	switch d.apdu {
	case apduAARQ:
		m := &AssociateRequest{Versions: versions, OldForm: old}
		if found := d.find(acseAuthentication, tagOctetString); len(found) >= 2 {
			m.User, m.Password = ia5Text(d.value(found[0])), d.value(found[1])
		}
		return m
	case apduAARE:
		m := &AssociateResponse{Result: RejectedPermanent, Versions: versions, OldForm: old}
		if found := d.find(acseResult, tagInteger); found != nil {
			m.Result = int(d.integer(found[0]))
		}
		if found := d.find(acseDiagnostic, tagInteger); found != nil {
			m.Diagnostic = int(d.integer(found[0]))
		}
		return m
	case apduRLRQ:
		return new(ReleaseRequest)
	case apduRLRE:
		return new(ReleaseResponse)
	}
	return new(Abort)
}

// nest writes content inside constructed elements, the outermost one first.
func (w *writer) nest(content func(), tags ...tag) {
	for _, t := range tags {
		defer w.end(w.begin(t, true))
	}
	content()
}

// association writes a message of ACSE, and reports whether m is one. terse leaves out what
// HiPath's clients leave out.
func (w *writer) association(m csta.Message, terse bool) bool {
	begin := func(apdu byte) int { return w.begin(application|tag(apdu&0x1f), true) }
	head := func() {
		if !terse {
			w.bits(acseVersion, 1, 1)
		}
		w.nest(func() { w.primitive(tagOID, oidContext) }, acseContext)
	}
	var at int
	switch m := m.(type) {
	case *AssociateRequest:
		at = begin(apduAARQ)
		if head(); m.User != "" || m.Password != "" {
			w.bits(acseRequirements, 1, 2)
			w.nest(func() {
				w.primitive(tagOctetString, m.User)
				w.primitive(tagOctetString, m.Password)
			}, acseAuthentication, context|2, context, context)
		}
		w.userInfo(m.Versions, m.OldForm, terse)
	case *AssociateResponse:
		at = begin(apduAARE)
		head()
		w.nest(func() { w.integer(tagInteger, int64(m.Result)) }, acseResult)
		w.nest(func() { w.integer(tagInteger, int64(m.Diagnostic)) }, acseDiagnostic, context|1)
		if m.Versions != 0 {
			w.userInfo(m.Versions, m.OldForm, terse)
		}
	case *ReleaseRequest:
		at = begin(apduRLRQ)
		w.integer(context, 0) // normal
	case *ReleaseResponse:
		at = begin(apduRLRE)
		w.integer(context, 0)
	case *Abort:
		at = begin(apduABRT)
		w.integer(context, 0) // by the service user
	default:
		return false
	}
	w.end(at)
	return true
}

func (w *writer) userInfo(v Versions, old, terse bool) {
	versions := func() { w.bits(tagBitString, uint64(v), max(16, (bits.Len32(uint32(v))+7)&^7)) }
	w.nest(func() {
		if !terse {
			w.primitive(tagOID, oidUserInfo)
		}
		if !old {
			w.nest(versions, context, context)
			return
		}
		w.nest(func() {
			versions()
			w.nest(func() {}, tagSequence) // functions required
			w.nest(func() {}, tagSequence) // functions supplied
		}, context, tagSequence)
	}, acseUserInfo, tagExternal)
}
