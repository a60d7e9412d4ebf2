package amilink

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Atxfer enters its number as DTMF. Asterisk collects the keys as it would from a phone, until a # or until no longer
// number can match, and passes any further key to the consulted party. TRANSFER_EXTEN needs no keys, but it would
// outlast a failed leader, and then also apply to the phone's own transfers.

const (
	// transferPrompt is the sound that precedes the collection. It discards a +.
	transferPrompt = "FEATURE(transferannouncesound)"
	// longestNumber is the length of an E.164 number with an outside line's and an international prefix.
	longestNumber = 19
)

// prepareKeys returns the keys for a consultation's number, and makes its channel accept them. It returns
// errDestination if Asterisk would dial another number.
func (r *request) prepareKeys(t transferCheck) (string, error) {
	// Asterisk refuses the list if the user lacks write = reporting, or if the extension is in a database.
	list, err := r.query(ami.NewAction("ShowDialPlan", "Context", t.context, "Extension", t.exten))
	if err != nil && !errors.Is(err, ami.ErrRefused) {
		return "", err
	}
	patterns, err := t.patternsOf(r.get, list.Rows)
	if err != nil {
		return "", err
	}
	if t.isCutShort(patterns) {
		r.log.Warn("consultation refused: Asterisk would dial only the number's first digits; end the pattern with . in place of !",
			"intent", r.Intent, "context", t.context, "pattern", patterns[0].text)
		return "", errDestination
	}
	keys, err := t.keys(r.get, patterns)
	if err != nil || !strings.HasPrefix(keys, "+") {
		return keys, err
	}
	return keys, r.silencePrompt(t.channel)
}

// silencePrompt lasts until the channel hangs up. The phone's own transfers then begin with the dial tone.
func (r *request) silencePrompt(channel string) error {
	err := r.do(setvar(channel, transferPrompt, ""))
	switch {
	case channelGone(err):
		return errNoConnection
	case errors.Is(err, ami.ErrRefused) && strings.Contains(err.Error(), "Variable not set"):
		r.log.Warn("consultation refused: this Asterisk cannot dial a leading +; upgrade it, or use the international prefix", "intent", r.Intent)
		return errDestination
	}
	return err
}

// pattern is an extension of the dialplan.
type pattern struct {
	text     string
	wildcard string // "." waits for further keys, and "!" does not; empty if it has neither
	fixed    int    // the number of keys before the wildcard
}

// patternKey matches the part of a pattern that stands for one key.
var patternKey = regexp.MustCompile(`\[[^]]*]|[^- ]`)

func parsePattern(text string) pattern {
	rest, isPattern := strings.CutPrefix(text, "_")
	for i, key := range patternKey.FindAllString(rest, -1) {
		if isPattern && (key == "." || key == "!") {
			return pattern{text: text, wildcard: key, fixed: i}
		}
	}
	return pattern{text: text}
}

// patternsOf returns the extensions that match the number, in the order of Asterisk's search. One with a ! ends the
// search of its context, and of the includes.
func (t transferCheck) patternsOf(get getter, rows []*ami.Message) (patterns []pattern, err error) {
	ended := make(map[string]bool)
	for _, m := range rows {
		context, p := m.Get("Context"), parsePattern(m.Get("Extension"))
		if m.Get("Priority") != "1" || ended[context] || ended[t.context] {
			continue
		}
		applies, err := t.appliesToPhone(get, p)
		if err != nil {
			return nil, err
		}
		if applies {
			ended[context] = p.wildcard == "!"
			patterns = append(patterns, p)
		}
	}
	return patterns, nil
}

// appliesToPhone tries a pattern with a number that only its wildcard would match. ShowDialPlan also lists the
// extensions for other caller IDs, and does not mark them.
func (t transferCheck) appliesToPhone(get getter, p pattern) (bool, error) {
	if p.wildcard == "" {
		return true, nil
	}
	number := t.exten + "0"
	if p.wildcard == "!" && p.fixed < len(t.exten) {
		number = t.exten[:max(p.fixed, 1)]
	}
	exists, err := get.exists(t.channel, t.context, number)
	return exists != "0", err
}

// isCutShort reports whether Asterisk would stop collecting before the number's last key.
func (t transferCheck) isCutShort(patterns []pattern) bool {
	takesAll := func(p pattern) bool { return p.wildcard != "!" || p.fixed >= len(t.exten) }
	return len(patterns) > 0 && !slices.ContainsFunc(patterns, takesAll)
}

// keys ends the number with a # only if Asterisk is certain to wait for it. A missing # costs transferdigittimeout,
// but a surplus one would be the first key of a consulted menu or mailbox.
func (t transferCheck) keys(get getter, patterns []pattern) (string, error) {
	has := func(wildcard string) bool {
		return slices.ContainsFunc(patterns, func(p pattern) bool { return p.wildcard == wildcard })
	}
	if has(".") {
		return t.exten + "#", nil
	}
	if has("!") {
		return t.exten, nil
	}
	candidates := []string{t.exten + "0"}
	for longer := t.exten + "2"; len(longer) <= longestNumber; longer += "2" { // X, Z and N all match that digit
		candidates = append(candidates, longer)
	}
	for _, longer := range candidates {
		exists, err := get.exists(t.channel, t.context, longer)
		if err != nil || exists == "" {
			return t.exten, err
		}
		if exists == "1" {
			return t.exten + "#", nil
		}
	}
	return t.exten, nil
}
