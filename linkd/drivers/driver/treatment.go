package driver

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Treatment is what a PlayMessage plays: a tone or a prompt.
type Treatment struct {
	// Tone is busy, music, ringback or silence. It is empty for a prompt.
	Tone string
	// Prompt is the file or URL from the configuration. It is empty for a tone.
	Prompt string
	// Duration is how long a tone plays, or how long a prompt waits for each digit.
	Duration time.Duration
}

// tones are the built-in messages, in the order of their numbers.
var tones = []string{"busy", "music", "ringback", "silence"}

// These durations apply to a request that has none. Every treatment ends, so that a caller is not left in one.
const (
	toneDuration  = time.Minute
	digitDuration = 5 * time.Second
)

// FindTreatment resolves the message of a PlayMessage: one of prompts, which are name=location, or
// a tone by its name or number. It reports false if there is no such message.
func FindTreatment(r *fsmpb.Request, prompts []string) (Treatment, bool) {
	d := time.Duration(r.DurationMs) * time.Millisecond
	for _, p := range prompts {
		if name, location, _ := strings.Cut(p, "="); name == r.Option {
			return Treatment{Prompt: location, Duration: cmp.Or(d, digitDuration)}, true
		}
	}
	for i, tone := range tones {
		if number := string(rune('0' + i)); slices.Contains([]string{tone, number, "0" + number}, r.Option) {
			return Treatment{Tone: tone, Duration: cmp.Or(d, toneDuration)}, true
		}
	}
	return Treatment{}, false
}
