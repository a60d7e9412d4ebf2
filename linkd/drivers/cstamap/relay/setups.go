package relay

import (
	"regexp"
	"strings"
)

// A Setup is a kind of request whose effect lasts only as long as the association that carried it.
// Clients expect it to last as long as their own connection, which outlives a change of the link.
type Setup struct {
	// Start and Stop name the requests that begin and end it.
	Start, Stop string
	// Ref is the element of the response by which later messages name it. Without one, the device in
	// the request does.
	Ref string
	// Renewal is how it reaches a new link.
	Renewal Renewal
	// Notice tells the client that it has ended. Without one, the client's connection ends.
	Notice string
	// Ended is the event with which the switch ends it for a monitor's device.
	Ended string
	// Option is the switch's setting without which the request sets nothing up.
	Option string

	failure *regexp.Regexp // matches a positive response that reports a failure
}

// Renewal says what becomes of a Setup when the link changes.
type Renewal int

const (
	// Never means that it ends. A repeated request would give another registration, or is not known to be harmless.
	Never Renewal = iota
	// Repeated means that the client's connection sends the request again.
	Repeated
	// ByLink means that each link makes the request itself before it needs the result, as standbys must.
	ByLink
)

var setups = []Setup{
	{Start: StartRecords, Stop: StopRecords, Ref: RecordsRef, Renewal: Repeated, Notice: StopRecords},
	{Start: "EscapeRegister", Stop: "EscapeRegisterCancel", Ref: "escapeRegisterID", Notice: "EscapeRegisterAbort"},
	{Start: "IORegister", Stop: "IORegisterCancel", Ref: "ioRegisterReqID", Notice: "IORegisterAbort"},
	{Start: "Escape", Option: "session_escapes"},
	{Start: GetDevice, Stop: ReleaseDevice, Renewal: ByLink},
	{Start: "SetSessionCharacteristics", Renewal: Repeated},
	{
		Start: "RegisterTerminalRequest", Stop: "UnregisterTerminalRequest", Renewal: Repeated, Ended: "TerminalUnregisteredEvent",
		failure: regexp.MustCompile(`<(?:[\w.-]+:)?code(?:\s[^>]*)?>\s*(?:[^1\s<]|1[^\s<])`), // any code but 1
	},
}

// SetupOf returns the kind of set-up that a request starts or stops; nil if there is none.
func SetupOf(request string) *Setup {
	for i := range setups {
		if s := &setups[i]; request == s.Start || request == s.Stop && s.Stop != "" {
			return s
		}
	}
	return nil
}

var deviceElement = regexp.MustCompile(`<(?:[\w.-]+:)?device(?:\s[^>]*)?>([^<]*)<`)

// Device returns the device that a request starts or stops the set-up for, in lower case; "" if it is for
// the whole session or has a Ref.
func (s *Setup) Device(request []byte) string {
	if m := deviceElement.FindSubmatch(request); m != nil && s.Ref == "" && s.Stop != "" {
		return strings.ToLower(strings.TrimSpace(string(m[1])))
	}
	return ""
}

// Accepted reads the positive response to Start. It returns the value of Ref, and whether the set-up exists.
func (s *Setup) Accepted(template []byte, v Values) (ref string, ok bool) {
	body, err := Body(template, &v)
	if s.Ref == "" {
		return "", err == nil && (s.failure == nil || !s.failure.Match(body))
	}
	m, _ := new(Cutter).Cut(body, KeepSecrets) // a damaged message has no handles
	ref = HandleOf(m.Handles, s.Ref)
	return ref, ref != ""
}
