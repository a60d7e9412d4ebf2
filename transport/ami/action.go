package ami

import (
	"fmt"
	"strings"
)

// Limits of what Asterisk reads (main/manager.c): a longer line is cut, further ones are lost.
const (
	maxLine  = 1000
	maxLines = 120
)

// Action is something that Asterisk is asked for.
type Action struct {
	Name    string
	Headers []Header
}

// NewAction makes an action with headers: key, value, key, value … Those without a value are
// left out.
func NewAction(name string, headers ...string) Action {
	a := Action{Name: name}
	for i := 0; i+1 < len(headers); i += 2 {
		if headers[i+1] != "" {
			a.Headers = append(a.Headers, Header{headers[i], headers[i+1]})
		}
	}
	return a
}

// Append writes the action behind what is in b. The error says which header can't be written.
func (a Action) Append(b []byte, id string) ([]byte, error) {
	if len(a.Headers)+2 > maxLines {
		return b, fmt.Errorf("write action %s: it has %d headers, more than %d", a.Name, len(a.Headers), maxLines-2)
	}
	for _, h := range append([]Header{{"Action", a.Name}, {"ActionID", id}}, a.Headers...) {
		if strings.ContainsAny(h.Key+h.Value, "\r\n\x00") || len(h.Key)+len(h.Value)+4 > maxLine {
			return b, fmt.Errorf("write action %s: the value of %s contains a line break or exceeds %d bytes", a.Name, h.Key, maxLine)
		}
		b = append(append(append(append(b, h.Key...), ": "...), h.Value...), "\r\n"...)
	}
	return append(b, "\r\n"...), nil
}
