package config

import (
	"bytes"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/zclconf/go-cty/cty"
)

// place is a position in the file, counted from 1.
type place struct{ line, column int32 }

func placeOf(r hcl.Range) place { return place{int32(r.Start.Line), int32(r.Start.Column)} }

// body, block and attribute are the parts of the HCL syntax tree that the decoder needs.
type body struct {
	attributes []attribute
	blocks     []*block
}

type block struct {
	body
	kind   string
	at     place
	labels []label
}

type label struct {
	text string
	at   place
}

type attribute struct {
	name       string
	nameAt, at place
	value      cty.Value // cty.NilVal: it is not a constant
	number     string    // a number as it is written
	// exact has the value's strings as they are written, if they are not ASCII. cty
	// normalises strings, which would change a DN's bytes between export and apply.
	exact []string
}

func (b *body) attribute(name string) *attribute {
	for i := range b.attributes {
		if b.attributes[i].name == name {
			return &b.attributes[i]
		}
	}
	return nil
}

// smallStatement is the size up to which the HCL library can parse any text cheaply.
const smallStatement = 4 << 10

// reader builds the syntax tree of one file.
type reader struct {
	*decoder
	src        []byte
	offset     int     // of pos
	pos        hcl.Pos // its Byte stays 0: the library sees each statement as a text of its own
	valueBytes int
}

// read parses a file's content, which may be in any encoding that textfile accepts.
func (d *decoder) read(data []byte) *body {
	top := new(body)
	src, err := textfile.Decode(data)
	if err == nil {
		err = textfile.CheckHCL(src)
	}
	if err != nil {
		d.wrong(placeOfError(err))
		return top
	}
	r := &reader{decoder: d, src: src, pos: hcl.InitialPos}
	for o, at := (outline{src: src}), 0; at < len(src); { // limits first, before any costly work
		s, exceeded := o.next(at, len(src))
		if exceeded != nil {
			d.errorf(r.seek(exceeded.offset), "%s", exceeded.text)
			return top
		}
		at = s.end
	}
	r.statements(top, 0, len(src), 0)
	return top
}

// placeOfError splits an error of package textfile into its position and its cause.
func placeOfError(err error) (place, error) {
	if wrong, ok := errors.AsType[*textfile.LineError](err); ok {
		return place{int32(wrong.Line), 1}, wrong.Err
	}
	return fileStart, err
}

// seek moves pos forward to an offset.
func (r *reader) seek(offset int) place {
	passed := r.src[r.offset:offset]
	if i := bytes.LastIndexByte(passed, '\n'); i >= 0 {
		r.pos.Line, r.pos.Column, passed = r.pos.Line+bytes.Count(passed, []byte("\n")), 1, passed[i+1:]
	}
	r.offset, r.pos.Column = offset, r.pos.Column+utf8.RuneCount(passed)
	return placeOf(hcl.Range{Start: r.pos})
}

// statements adds the statements of src[from:to] to a body at the given block depth.
func (r *reader) statements(into *body, from, to, depth int) {
	const deepestLargeBlock = 2 // a dn in a switch
	for o := (outline{src: r.src}); !r.stopped(); {
		s, _ := o.next(from, to)
		if s.start == to {
			return
		}
		at, text := r.seek(s.start), r.src[s.start:s.end]
		switch {
		case len(text) <= smallStatement:
			r.parseSmall(into, text, at)
		case s.open != 0 && s.open-s.start < smallStatement && depth < deepestLargeBlock:
			r.largeBlock(into, s, depth)
		case len(text) > maxSettingBytes:
			r.errorf(at, "this setting is longer than the limit of %d KiB", maxSettingBytes>>10)
		case tooComplex(text):
			r.errorf(at, "this setting has more operators and brackets than the limit of %d: use a literal value", maxOperators)
		default:
			r.parse(into, text)
		}
		from = s.end
	}
}

// largeBlock parses a block's header, and then its statements one by one.
func (r *reader) largeBlock(into *body, s statement, depth int) {
	header, before := slices.Clone(r.src[s.start:s.open+1]), len(into.blocks)
	if s.close != 0 {
		header = append(header, r.src[s.close])
	}
	if r.parse(into, append(header, '\n')); len(into.blocks) == before {
		return
	}
	r.statements(&into.blocks[before].body, s.open+1, s.close, depth+1)
	if rest := skipBlank(r.src[:s.end], s.close+1); rest < s.end {
		r.errorf(r.seek(rest), "unexpected text after the closing brace: a block must end with a newline")
	}
}

// tooComplex tells whether parsing a text would recurse deeply. It uses the library's own
// lexer, so it also holds for malformed text that the outline reads differently.
func tooComplex(text []byte) bool {
	tokens, _ := hclsyntax.LexConfig(text, "", hcl.InitialPos)
	operators := 0
	for _, t := range tokens {
		switch t.Type {
		case hclsyntax.TokenOQuote, hclsyntax.TokenCQuote, hclsyntax.TokenQuotedLit, hclsyntax.TokenStringLit, hclsyntax.TokenNumberLit,
			hclsyntax.TokenIdent, hclsyntax.TokenComma, hclsyntax.TokenNewline, hclsyntax.TokenComment:
		default:
			operators++
		}
	}
	return operators > maxOperators
}

// parseSmall is parse, without the library if the statement is plain.
func (r *reader) parseSmall(into *body, text []byte, at place) {
	blk, size := plainBlock(text, at)
	if blk == nil || r.valueBytes+size > maxValueBytes {
		r.parse(into, text)
		return
	}
	into.blocks, r.valueBytes = append(into.blocks, blk), r.valueBytes+size
}

// parse adds the statement at pos to a body.
func (r *reader) parse(into *body, text []byte) {
	file, diags := hclsyntax.ParseConfig(text, r.file, r.pos)
	if r.syntax(diags); !diags.HasErrors() {
		r.convert(into, file.Body.(*hclsyntax.Body), text)
	}
}

func (r *reader) convert(into *body, from *hclsyntax.Body, text []byte) {
	for _, a := range from.Attributes {
		at := placeOf(a.NameRange)
		if first := into.attribute(a.Name); first != nil {
			r.errorf(at, "Attribute redefined: The argument %q was already set at %s:%d,%d-%d. Each argument may be set only once.",
				a.Name, r.file, first.nameAt.line, first.nameAt.column, int(first.nameAt.column)+len(a.Name))
		} else if len(into.attributes) == maxSettings {
			r.errorf(at, "the block has more settings than the limit of %d", maxSettings)
		} else {
			into.attributes = append(into.attributes, r.evaluate(a, text))
		}
	}
	for _, b := range from.Blocks {
		blk := &block{kind: b.Type, at: placeOf(b.TypeRange)}
		for i, text := range b.Labels[:min(len(b.Labels), maxLabels)] {
			blk.labels = append(blk.labels, label{text, placeOf(b.LabelRanges[i])})
		}
		r.convert(&blk.body, b.Body, text)
		into.blocks = append(into.blocks, blk)
	}
}

// The memory that a file's values take is limited. Every element counts, however short it is.
const (
	maxValueBytes   = 2 * MaxBytes
	elementBytes    = 4
	otherValueBytes = 8 // in place of a string's length
)

// maxLabels is how many labels of a block are kept. No block takes more than one.
const maxLabels = 4

func (r *reader) evaluate(a *hclsyntax.Attribute, text []byte) attribute {
	out := attribute{name: a.Name, nameAt: placeOf(a.NameRange), at: placeOf(a.Expr.Range())}
	source := a.Expr.Range().SliceBytes(text)
	if !cheap(a.Expr, len(source)) {
		return out
	}
	value, diags := a.Expr.Value(nil)
	if diags.HasErrors() || !value.IsWhollyKnown() {
		return out
	}
	_ = cty.Walk(value, func(_ cty.Path, v cty.Value) (bool, error) {
		if r.valueBytes += elementBytes; v.Type() == cty.String && !v.IsNull() {
			r.valueBytes += len(v.AsString())
		} else {
			r.valueBytes += otherValueBytes
		}
		return true, nil
	})
	if r.valueBytes > maxValueBytes {
		r.errorf(out.at, "the file's values exceed the limit of %d MiB", maxValueBytes>>20)
		return out
	}
	out.value = value
	if _, literal := a.Expr.(*hclsyntax.LiteralValueExpr); literal && value.Type() == cty.Number {
		out.number = string(source)
	}
	if utf8.RuneCount(source) != len(source) || bytes.ContainsRune(source, '\\') {
		out.exact = exactStrings(a.Expr, text)
	}
	return out
}

// cheap tells whether an expression of size bytes can be evaluated in bounded time. Nested
// loops and numbers such as 1e999999999 are short to write and very costly to expand.
func cheap(e hclsyntax.Expression, size int) bool {
	loops, huge := 0, false
	_ = hclsyntax.VisitAll(e, func(n hclsyntax.Node) hcl.Diagnostics {
		switch n := n.(type) {
		case *hclsyntax.ForExpr:
			loops++
		case *hclsyntax.BinaryOpExpr: // converts strings to numbers
			huge = huge || isTemplate(n.LHS) || isTemplate(n.RHS)
		case *hclsyntax.UnaryOpExpr:
			huge = huge || isTemplate(n.Val)
		case *hclsyntax.LiteralValueExpr:
			if n.Val.Type() == cty.Number {
				exp := n.Val.AsBigFloat().MantExp(nil)
				huge = huge || exp > 256 || exp < -256
			}
		}
		return nil
	})
	return !huge && (loops == 0 || loops == 1 && size <= smallStatement)
}

// isTemplate tells whether an expression has a string or a loop variable in it.
func isTemplate(e hclsyntax.Expression) (found bool) {
	_ = hclsyntax.VisitAll(e, func(n hclsyntax.Node) hcl.Diagnostics {
		switch n.(type) {
		case *hclsyntax.TemplateExpr, *hclsyntax.ScopeTraversalExpr:
			found = true
		}
		return nil
	})
	return found
}

// exactStrings unquotes a string literal, or each element of a list of them.
func exactStrings(e hclsyntax.Expression, text []byte) (all []string) {
	elements := []hclsyntax.Expression{e}
	if list, ok := e.(*hclsyntax.TupleConsExpr); ok {
		elements = list.Exprs
	}
	for _, e := range elements {
		quoted := e.Range().SliceBytes(text)
		if len(quoted) < 2 || quoted[0] != '"' {
			return nil
		}
		s, _ := hclsyntax.ParseStringLiteralToken(hclsyntax.Token{Type: hclsyntax.TokenQuotedLit, Bytes: quoted[1 : len(quoted)-1]})
		all = append(all, s)
	}
	return all
}
