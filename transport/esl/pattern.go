package esl

import (
	"cmp"
	"regexp"
	"strings"
)

// Go cannot evaluate an expression that has variables, or syntax that only PCRE has. Such an expression may match
// a number unless a wider one excludes it.

var (
	lookaround      = regexp.MustCompile(`\(\?<?[=!][^()]*\)`)
	patternVariable = regexp.MustCompile(`\\Q\$\{\w+\}\\E|\$?\$\{\w+\}`)
	// cannotWiden finds flags, a remaining expansion or quotation, and a wildcard in a class or a count.
	cannotWiden   = regexp.MustCompile(`^/|\$\{|\\Q|[\[{][^\]}]*\(\.\*\)`).MatchString
	isOwnNumber   = regexp.MustCompile(`^\^(\\Q)?\$\{caller_id_number\}(\\E)?\$$`).MatchString
	plainVariable = regexp.MustCompile(`\$\{\w+\}`)
)

// mayMatch reports whether a condition can hold for a number that is not the caller's own.
func (c condition) mayMatch(number string) bool {
	if !c.testsNumber() {
		return true
	}
	if pattern := c.numberPattern(); pattern != nil {
		return pattern.MatchString(number)
	}
	expression := cmp.Or(c.Element, c.Expression)
	if isOwnNumber(expression) {
		return false
	}
	wider := lookaround.ReplaceAllString(expression, "()")
	wider = patternVariable.ReplaceAllString(wider, "(.*)")
	matches, err := regexp.MatchString(wider, number)
	return matches || err != nil || cannotWiden(wider)
}

// failsWith reports whether a condition tests only variables, and is certain to fail with their values.
func (c condition) failsWith(number string, variables Lookup) bool {
	if len(c.Others) > 0 || !plainVariable.MatchString(c.Field) {
		return false
	}
	field := strings.ReplaceAll(c.Field, "${destination_number}", number)
	field = plainVariable.ReplaceAllStringFunc(field, func(reference string) string {
		value, isKnown := variables(strings.Trim(reference, "${}"))
		if !isKnown {
			return reference
		}
		return value
	})
	if strings.Contains(field, "$") { // an unknown variable, or a function
		return false
	}
	pattern := c.pattern()
	return pattern != nil && !pattern.MatchString(field)
}
