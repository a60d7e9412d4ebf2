package cstaface

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

const (
	cstaPrefix  = "http://www.ecma-international.org/standards/ecma-323/csta/ed"
	sessionName = "http://www.ecma-international.org/standards/ecma-354/appl_session"
)

func cstaName(edition int) string { return cstaPrefix + strconv.Itoa(edition) }

// editionOf returns the edition that a CSTA namespace names, or 0.
func editionOf(space string) int {
	digits, found := strings.CutPrefix(space, cstaPrefix)
	if n, err := strconv.Atoi(digits); found && err == nil && n >= 3 && n <= 6 {
		return n
	}
	return 0
}

// A shape is what may stand inside an element: either text or a sequence or choice of elements.
type shape struct {
	text   *regexp.Regexp // for an element with text
	what   string         // what other text is
	attrs  []string       // the attributes that it may have
	fields []field        // for an element with elements, in the standard's order
	choice bool           // exactly one of the fields
	any    bool           // anything at all
}

type field struct {
	name     string
	shape    *shape
	required bool
	many     bool
	from     int // first edition that has it, 0 = all
	until    int // last edition that has it, 0 = all
}

func req(name string, s *shape) field   { return field{name: name, shape: s, required: true} }
func opt(name string, s *shape) field   { return field{name: name, shape: s} }
func (f field) several() field          { f.many = true; return f }
func (f field) since(edition int) field { f.from = edition; return f }
func (f field) upTo(edition int) field  { f.until = edition; return f }
func (f field) in(edition int) bool     { return edition >= f.from && (f.until == 0 || edition <= f.until) }
func seq(fields ...field) *shape        { return &shape{fields: fields} }
func oneOf(fields ...field) *shape      { return &shape{fields: fields, choice: true} }

func enum(values ...string) *shape {
	return &shape{text: regexp.MustCompile("^(" + strings.Join(values, "|") + ")$"), what: "not one of " + strings.Join(values, ", ")}
}

// textual is an element with text; a pattern says what it looks like, spaces around it apart.
func textual(pattern, what string, attrs ...string) *shape {
	return &shape{text: regexp.MustCompile(`(?s)^\s*` + pattern + `\s*$`), what: what, attrs: attrs}
}

// check judges an element by its shape. The error names the place and what the standard has there.
func (s *shape) check(n *xmltree.Node, space string, edition int) error {
	if n.Space != space {
		return fmt.Errorf("%s is in namespace %q, want %q", n.Name, n.Space, space)
	}
	if s.any {
		return nil
	}
	if err := s.checkAttrs(n); err != nil {
		return err
	}
	if s.text != nil {
		if len(n.Children) > 0 {
			return fmt.Errorf("%s has element %s, want text", n.Name, n.Children[0].Name)
		}
		if !s.text.MatchString(n.Text) {
			return fmt.Errorf("%s: %q is %s", n.Name, n.Text, s.what)
		}
		return nil
	}
	if strings.TrimSpace(n.Text) != "" {
		return fmt.Errorf("%s has text %q, want elements", n.Name, strings.TrimSpace(n.Text))
	}
	if s.choice {
		return s.checkChoice(n, space, edition)
	}
	return s.checkSequence(n, space, edition)
}

func (s *shape) checkAttrs(n *xmltree.Node) error {
	for _, a := range n.Attrs {
		if a.Name.Space == "xmlns" || a.Name.Space == "" && a.Name.Local == "xmlns" {
			continue
		}
		if a.Name.Space != "" || !slices.Contains(s.attrs, a.Name.Local) {
			return fmt.Errorf("%s has attribute %s, which the standard does not allow there", n.Name, a.Name.Local)
		}
	}
	return nil
}

func (s *shape) checkChoice(n *xmltree.Node, space string, edition int) error {
	if len(n.Children) != 1 {
		return fmt.Errorf("%s has %d elements, want exactly one", n.Name, len(n.Children))
	}
	for _, f := range s.fields {
		if f.name == n.Children[0].Name && f.in(edition) {
			if err := f.shape.check(n.Children[0], space, edition); err != nil {
				return fmt.Errorf("%s: %w", n.Name, err)
			}
			return nil
		}
	}
	return fmt.Errorf("%s has element %s, which is not one of its choices", n.Name, n.Children[0].Name)
}

func (s *shape) checkSequence(n *xmltree.Node, space string, edition int) error {
	rest := n.Children
	for _, f := range s.fields {
		if !f.in(edition) {
			continue
		}
		count := 0
		for len(rest) > 0 && rest[0].Name == f.name && (count == 0 || f.many) {
			if err := f.shape.check(rest[0], space, edition); err != nil {
				return fmt.Errorf("%s: %w", n.Name, err)
			}
			rest = rest[1:]
			count++
		}
		if count == 0 && f.required {
			found := "the end"
			if len(rest) > 0 {
				found = rest[0].Name
			}
			return fmt.Errorf("%s: %s is required here, found %s", n.Name, f.name, found)
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("%s: %s is unknown or out of order in edition %d", n.Name, rest[0].Name, edition)
	}
	return nil
}
