package forecast

import (
	"bytes"
	"encoding/xml"
	"io"
	"slices"
	"strings"
)

// ownNamespace is that of the private data which the cluster itself reads.
const ownNamespace = "urn:holdline"

type element struct {
	XMLName  xml.Name
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

// parameters returns the names of a request's parameters that have a value. Each extension counts as one.
func parameters(body []byte) (names []string) {
	decoder := xml.NewDecoder(bytes.NewReader(bytes.ToValidUTF8(body, []byte("?"))))
	decoder.CharsetReader = func(_ string, text io.Reader) (io.Reader, error) { return text, nil } // names are ASCII
	var root element
	if decoder.Decode(&root) != nil {
		return nil
	}
	for _, child := range root.Children {
		group := []element{child}
		if child.XMLName.Local == "extensions" {
			group = child.Children
		}
		for _, e := range group {
			if e.hasValue(root.XMLName.Space) {
				names = append(names, e.XMLName.Local)
			}
		}
	}
	return names
}

// hasValue reports whether an element has text, or an element outside the standard's namespace.
func (e element) hasValue(standard string) bool {
	switch {
	case e.XMLName.Space == ownNamespace:
		return false
	case e.XMLName.Space != standard, strings.TrimSpace(e.Text) != "":
		return true
	}
	return slices.ContainsFunc(e.Children, func(child element) bool { return child.hasValue(standard) })
}
