package esl

import (
	"cmp"
	"regexp"
	"slices"
)

// Go cannot evaluate an expression that has variables, or syntax that only PCRE has. Such an expression may match
// a number unless a wider one excludes it.

var (
	lookaround      = regexp.MustCompile(`\(\?<?[=!][^()]*\)`)
	patternVariable = regexp.MustCompile(`\\Q\$\{\w+\}\\E|\$?\$\{\w+\}`)
	// cannotWiden finds flags, a remaining expansion or quotation, and a wildcard in a class or a count.
	cannotWiden   = regexp.MustCompile(`^/|\$\{|\\Q|[\[{][^\]}]*\(\.\*\)`).MatchString
	isOwnNumber   = regexp.MustCompile(`^\^(\\Q)?\$\{caller_id_number\}(\\E)?\$$`).MatchString
	looksUpNumber = regexp.MustCompile(`\(.*destination_number|destination_number:`).MatchString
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

// mayName reports whether a condition may select its extension by a number.
func (c condition) mayName(number string) bool {
	if c.testsNumber() {
		return c.mayMatch(number)
	}
	return looksUpNumber(c.Field) || slices.ContainsFunc(c.Regexes, func(x condition) bool { return x.mayName(number) })
}
