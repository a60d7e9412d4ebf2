package oracle

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// event is a message in canonical form.
type event struct {
	text    string // without the values that may differ
	calls   []string
	secrets string
	at      time.Time
}

var secretElements = []string{"digitGeneratedList", "digitsDetected", "agentPassword"}

// sentEvent is parsed when it is first compared, because Sent runs under the switch's lock.
type sentEvent struct {
	at  time.Time
	get func() event
}

func (e event) equals(sent event) bool {
	return e.text == sent.text && (e.secrets == "" || e.secrets == sent.secrets)
}

func parse(body []byte) event {
	e := event{at: time.Now()}
	var text strings.Builder
	var open []string
	for d := xml.NewDecoder(bytes.NewReader(body)); ; {
		token, err := d.Token()
		if err == io.EOF {
			break
		}
		if err != nil {
			fmt.Fprintf(&text, " (%v)", err)
			break
		}
		switch t := token.(type) {
		case xml.StartElement:
			open = append(open, t.Name.Local)
			text.WriteString("<" + qualified(t.Name))
			for _, a := range t.Attr {
				if a.Name.Space != "xmlns" && a.Name.Local != "xmlns" {
					fmt.Fprintf(&text, " %s=%q", qualified(a.Name), a.Value)
				}
			}
			text.WriteByte('>')
		case xml.EndElement:
			open = open[:len(open)-1]
			text.WriteString("</>")
		case xml.CharData:
			if len(open) == 0 {
				continue
			}
			switch name := open[len(open)-1]; {
			case name == "stamp":
			case slices.Contains(open, "private"):
				text.Write(t)
			case name == "callID":
				e.calls = append(e.calls, string(t))
				text.WriteByte('#')
			case slices.Contains(secretElements, name):
				e.secrets += string(t)
			case name != "monitorCrossRefID":
				text.Write(t)
			}
		}
	}
	e.text = text.String()
	return e
}

// qualified leaves out the namespace of any edition of ECMA-323.
func qualified(n xml.Name) string {
	if n.Space == "" || strings.Contains(n.Space, "/standards/ecma-323/") {
		return n.Local
	}
	return n.Space + " " + n.Local
}
