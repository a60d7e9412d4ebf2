package ciscoapp

import (
	"bytes"
	"fmt"
	"slices"
)

// groups are the floating fields that may come more than once, and the number in the fixed part
// that says how often.
var groups = map[uint16]string{
	tagNamedVariable: "NumNamedVars", tagNamedArray: "NumNamedArrays", 23: "NumCTIClients", 24: "NumCTIClients",
	tagPartyCall: "NumParties", 40: "NumParties", tagPartyDevice: "NumParties",
	56: "", 57: "", 58: "", tagSnapshotType: "NumCallDevices", tagSnapshotDevice: "NumCallDevices", tagSnapshotState: "NumCallDevices", 75: "NumCalls",
	62: "", 63: "", 64: "", 65: "", 208: "", 309: "", 310: "", 311: "",
}

// isString tells whether a field is of the type STRING, which ends with a NUL.
func isString(tag uint16) bool {
	switch {
	case tag >= 3 && tag <= 8, tag >= 10 && tag <= 22, tag >= 25 && tag <= 38, tag >= 41 && tag <= 45, tag == 1, tag == 47, tag == 58, tag == 60, tag == 206:
		return true
	}
	return false
}

// complaints are what an exact reader has against a message that could be read.
func (m Message) complaints(version uint32) (all []string) {
	complain := func(format string, args ...any) { all = append(all, m.Name+" "+fmt.Sprintf(format, args...)) }
	allowed, times := known().byName[m.Name].floating, map[uint16]uint32{}
	for _, f := range m.Floating {
		times[f.Tag]++
		if since, ok := allowed[f.Tag]; !ok || since > version {
			complain("has field %d, which version %d does not define", f.Tag, version)
		}
		text := bytes.TrimRight(f.Data, "\x00") // only a SYSTEM_EVENT's is filled up, see below
		if end := len(f.Data) - len(text); isString(f.Tag) && (bytes.IndexByte(text, 0) >= 0 || end == 0 || end > 1 && f.Tag != tagText) {
			complain("has %q in field %d, which must contain exactly one NUL, at its end", f.Data, f.Tag)
		}
	}
	for tag, n := range times {
		if _, group := groups[tag]; !group && n > 1 {
			complain("has field %d %d times", tag, n)
		}
	}
	for tag := range allowed {
		if counter, ok := groups[tag]; ok && counter != "" {
			if said, counts := m.Numbers[counter]; counts && said != times[tag] {
				complain("declares %s %d, but has field %d %d times", counter, said, tag, times[tag])
			}
		}
	}
	if _, ofCall := m.Numbers["ConnCallID"]; ofCall && times[tagConnection] == 0 {
		complain("names no connection device")
	}
	if _, ofNew := m.Numbers["NewConnCallID"]; ofNew && times[tagNewConnection] == 0 {
		complain("names no new connection device")
	}
	// Some clients read 32 bytes where 26 are, and leave a server that sends less.
	if m.Name == "SYSTEM_EVENT" && !slices.ContainsFunc(m.Floating, func(f Field) bool { return f.Tag == tagText && len(f.Data) >= 6 }) {
		complain("has the text %q, and some clients need 6 bytes", m.text(tagText))
	}
	return all
}
