package relay

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/csta/cstaber"
)

// XML has no envelope that tells a response from a request, so the root element's name has to.

func endsIn(name string, ends ...string) bool {
	return slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(name, end) })
}

// IsNegative reports whether a name is that of a negative response, a vendor's included.
func IsNegative(name string) bool {
	return endsIn(name, "ErrorCode", "NegResponse", "Exception", "Error", "Failure", "Fault")
}

// IsNeverResponse reports whether a name is that of an event, a request or a segment.
func IsNeverResponse(name string) bool {
	return endsIn(name, "Event", "Request", "Abort") || IsStandard(name) || cstaber.IsService(name)
}

// Call records (ECMA-269, call detail record services).
const (
	StartRecords = "StartCDRTransmission"
	StopRecords  = "StopCDRTransmission"
	SendRecords  = "SendStoredCDR"
	RecordReport = "CDRReport"
	RecordsRef   = "cdrCrossRefID"
)

// HandleOf returns the value of one of a message's handles, or "".
func HandleOf(handles []string, element string) string {
	for _, h := range handles {
		if value, ok := strings.CutPrefix(h, element+"="); ok {
			return value
		}
	}
	return ""
}

// The services of session device IDs.
const (
	SessionNamespace = "http://www.avaya.com/csta"
	GetDevice        = "GetDeviceId"
	ReleaseDevice    = "ReleaseDeviceId"
)

// SessionDevice is a device ID that exists only in the sessions that have requested it. It has the form
// extension:switch:address:instance, and is for call control only if it has no address.
type SessionDevice struct{ ID, Extension, Switch, Address, Instance string }

var sessionDevice = regexp.MustCompile(`>\s*(([0-9]+):([\w.-]*):([\w.-]*):([0-9]))\s*<`)

// uncontrolled matches the elements whose devices a request does not control: destinations and private data.
var uncontrolled = func() *regexp.Regexp {
	var elements []string
	for name := range strings.FieldsSeq("calledDirectoryNumber consultedDevice newDestination transferredTo routeSelected forwardDN privateData") {
		tag := `(?:[\w.-]+:)?` + name
		elements = append(elements, `<`+tag+`(?:\s[^>]*)?>.*?</`+tag+`\s*>`)
	}
	return regexp.MustCompile(`(?s)` + strings.Join(elements, "|"))
}()

// SessionDevices lists the session device IDs that a request controls.
func SessionDevices(xml []byte) (all []SessionDevice) {
	for _, m := range sessionDevice.FindAllSubmatch(uncontrolled.ReplaceAll(xml, nil), maxSubjects) {
		all = append(all, SessionDevice{string(m[1]), string(m[2]), string(m[3]), string(m[4]), string(m[5])})
	}
	return all
}

// Request is the template of the request that gives a session the ID.
func (d SessionDevice) Request() (name string, template []byte) {
	var content string
	add := func(element, value, unsaid string) {
		if value != "" && value != unsaid {
			content += "<" + element + ">" + value + "</" + element + ">"
		}
	}
	add("switchName", d.Switch, "")
	add("switchIPInterface", d.Address, "0.0.0.0")
	add("extension", d.Extension, "")
	add("deviceInstance", d.Instance, "0")
	if name = "GetThirdPartyDeviceId"; d.Address != "" {
		name = GetDevice
		add(shareable, "true", "")
	}
	return name, []byte("<" + name + ` xmlns="` + SessionNamespace + `">` + content + "</" + name + ">")
}

const shareable = "controllableByOtherSessions"

var (
	shareableElement = regexp.MustCompile(`<([\w.-]+:)?` + shareable + `[^>]*(/>|>[^<]*</[^>]*>)`)
	lastEndTag       = regexp.MustCompile(`</([\w.-]+:)?` + GetDevice + `>$`)
)

// Shareable makes the template of a GetDeviceId permit other sessions to obtain the ID too.
func Shareable(template []byte) []byte {
	return lastEndTag.ReplaceAll(shareableElement.ReplaceAll(template, nil), []byte("<${1}"+shareable+">true</${1}"+shareable+">${0}"))
}
