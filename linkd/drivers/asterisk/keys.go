package asterisk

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

// errCutShort refuses a number of which Asterisk would dial only the first digits.
var errCutShort = errDestination.Because("Asterisk would dial only the number's first digits: end its pattern with . in place of !")

// keysFor returns the keys that dial a check's number in its context.
func (r *request) keysFor(t transferCheck) (string, error) {
	patterns, err := r.patternsOf(t)
	if err != nil {
		return "", err
	}
	if t.isCutShort(patterns) {
		return "", errCutShort
	}
	return t.keys(r.get, patterns)
}

// silencePrompt lasts until the channel hangs up. The phone's own transfers then begin with the dial tone.
func (r *request) silencePrompt(channel string) error {
	err := r.do(setvar(channel, transferPrompt, ""))
	switch {
	case channelGone(err):
		return errNoConnection
	case errors.Is(err, ami.ErrRefused) && strings.Contains(err.Error(), "Variable not set"):
		return errDestination.Because("this Asterisk cannot consult a number with a leading +: upgrade it, or use the international prefix")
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
// search of its context, and of that context's includes.
func (r *request) patternsOf(t transferCheck) (patterns []pattern, err error) {
	list, err := r.matching(t.context, t.exten)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(list); i++ {
		found, p := list[i], parsePattern(list[i].text)
		applies, err := t.appliesToPhone(r.get, p)
		if err != nil {
			return nil, err
		}
		if !applies {
			continue
		}
		patterns = append(patterns, p)
		if p.wildcard != "!" {
			continue
		}
		// A list does not show which context includes which, but that context's own list is a section of it.
		section, err := r.matching(found.context, t.exten)
		if err != nil {
			return nil, err
		}
		if at := slices.Index(section, found); at >= 0 {
			i += len(section) - at - 1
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
