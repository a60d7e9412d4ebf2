package freeswitch

import (
	"regexp"
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

// addRingback gives a tone to a channel that dials for an answered phone, which makes none itself. The variable
// ringback yields to any tone that the dialplan sets.
func (r *request) addRingback(v *esl.Variables) error {
	own, err := r.query(esl.API("global_getvar ringback"))
	if err != nil || strings.TrimSpace(own) != "" { // it applies to every channel
		return err
	}
	for _, name := range []string{"transfer_ringback", "us-ring"} {
		value, err := r.query(esl.API("global_getvar %s", esl.Name(name)))
		if err != nil {
			return err
		}
		if tone := toneOf(value); tone.Valid() {
			v.Set("ringback", tone)
			return nil
		}
	}
	v.Set("ringback", esl.Phrase("%(2000,4000,440,480)"))
	return nil
}

var (
	isTone       = regexp.MustCompile(`^(%\([\d., ]+\)[;\s]*)+$`).MatchString
	findCadences = regexp.MustCompile(`\(.*?\)`).FindAllString
	findNumbers  = regexp.MustCompile(`[\d.]+`).FindAllString
)

// toneOf returns a tone script without its optional semicolons, which would split a dial string. The result is
// invalid for any other text.
func toneOf(script string) esl.Word {
	if !isTone(script) {
		return esl.Word{}
	}
	tone := esl.Phrase("")
	for _, cadence := range findCadences(script, -1) {
		var numbers []esl.Word
		for _, number := range findNumbers(cadence, -1) {
			numbers = append(numbers, esl.Data(number))
		}
		if len(numbers) == 0 {
			return esl.Word{}
		}
		tone = esl.Phrase("%s%(%s)", tone, joinWords(esl.Phrase(","), numbers))
	}
	return tone
}
