package esl

import (
	"cmp"
	"encoding/xml"
	"regexp"
	"slices"
	"strings"
)

// A transfer to a number without a route succeeds, and the server then hangs up on the caller. No command
// tests a number, so the only check is to read the context.

// LocateContext returns the command whose response Unroutable and RouteOf take.
func LocateContext(context string) Command {
	return API("xml_locate dialplan context name %s", Name(context))
}

type action struct {
	Application string `xml:"application,attr"`
	Data        string `xml:"data,attr"`
	Text        string `xml:",chardata"` // replaces Data
	Loop        string `xml:"loop,attr"`
}

// UnmarshalXML takes an action's text for its data, as FreeSWITCH does.
func (a *action) UnmarshalXML(d *xml.Decoder, start xml.StartElement) error {
	type plain action
	err := d.DecodeElement((*plain)(a), &start)
	a.Data = cmp.Or(strings.TrimSpace(a.Text), a.Data)
	return err
}

type condition struct {
	Field       string      `xml:"field,attr"`
	Expression  string      `xml:"expression,attr"`
	Element     string      `xml:"expression"` // replaces Expression
	Break       string      `xml:"break,attr"`
	Actions     []action    `xml:"action"`
	AntiActions []action    `xml:"anti-action"`
	Nested      []condition `xml:"condition"`
	Others      []xml.Attr  `xml:",any,attr"` // such as times of day
}

type dialplanContext struct {
	XMLName    xml.Name `xml:"context"`
	Name       string   `xml:"name,attr"`
	Extensions []struct {
		Continue   string      `xml:"continue,attr"`
		Conditions []condition `xml:"condition"`
	} `xml:"extension"`
}

// parseContext returns a context without extensions for a text that is none.
func parseContext(text string) (c dialplanContext) {
	if xml.Unmarshal([]byte(text), &c) != nil {
		return dialplanContext{}
	}
	return c
}

// passive are the applications that connect a caller to nothing.
var passive = []string{"set", "unset", "export", "multiset", "hash", "db", "log", "info", "sleep", "limit", "hangup", "respond"}

func connects(actions []action) bool {
	return slices.ContainsFunc(actions, func(a action) bool { return !slices.Contains(passive, a.Application) })
}

func (c condition) testsNumber() bool {
	return c.Field == "destination_number" || c.Field == "${destination_number}"
}

// numberPattern returns the expression of a condition that tests only the dialled number, or nil.
func (c condition) numberPattern() *regexp.Regexp {
	if !c.testsNumber() {
		return nil
	}
	return c.pattern()
}

// pattern returns a condition's expression, or nil if Go cannot evaluate it.
func (c condition) pattern() *regexp.Regexp {
	if c.Element != "" || strings.Contains(c.Expression, "${") || strings.HasPrefix(c.Expression, "/") {
		return nil
	}
	pattern, _ := regexp.Compile(c.Expression) // nil for syntax that only PCRE has
	return pattern
}

// excludes reports whether a condition is certain to fail for a number.
func (c condition) excludes(number string) bool {
	pattern := c.numberPattern()
	return pattern != nil && !pattern.MatchString(number)
}

func (c condition) breaksOnFalse() bool { return c.Break == "" || c.Break == "on-false" }

// mayConnect reports whether an extension's conditions may lead a number to an application that connects it.
func mayConnect(conditions []condition, number string) bool {
	for _, c := range conditions {
		excluded := c.excludes(number)
		if connects(c.AntiActions) || !excluded && (connects(c.Actions) || mayConnect(c.Nested, number)) {
			return true
		}
		if excluded && c.breaksOnFalse() {
			break
		}
	}
	return false
}

// Unroutable reports whether a context of the XML dialplan is certain to have no route for a number. It
// is false if the context cannot be read, or if a route depends on anything but the number.
func Unroutable(context, number string) bool {
	parsed := parseContext(context)
	if len(parsed.Extensions) == 0 {
		return false
	}
	for _, x := range parsed.Extensions {
		if mayConnect(x.Conditions, number) {
			return false
		}
	}
	return true
}
