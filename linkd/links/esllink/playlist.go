package esllink

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

const (
	// music is on a held channel, and has the files of its playlist.
	music = "holdline_moh"
	// temporaryMusic takes precedence over a phone's hold_music.
	temporaryMusic = "temp_hold_music"
	// defaultMusic is what FreeSWITCH plays for a phone that has neither.
	defaultMusic   = "local_stream://moh"
	endlessSilence = "silence_stream://-1"

	// listScheme plays files that are separated by exclamation marks, as one file.
	listScheme = "file_string://"
	// maxListed is the number of files that it accepts.
	maxListed = 128
	// musicRepeats is how often a hold plays music that ends.
	musicRepeats = 60
)

// A playlist has the files that a phone's own hold key would play.
type playlist []string

// musicOf returns the playlist for the peer of a phone's dump. A dump would lack the global variables.
func (r *request) musicOf(phone esl.Event, peer string) (playlist, error) {
	names := []string{temporaryMusic, "hold_music"}
	if holderOf(phone) != "" { // a hold by request has replaced the first
		names = names[1:]
	}
	argument := defaultMusic
	for _, name := range names {
		value, err := r.variableOf(phone[channelID], name)
		if err != nil {
			return nil, err
		}
		if value != "" {
			argument = value
			break
		}
	}
	delimiter, err := r.variableOf(peer, "playback_delimiter")
	return parsePlaylist(argument, delimiter), err
}

var (
	findScope     = regexp.MustCompile(`^%.?\[.*?\]`).FindString
	findDelimiter = regexp.MustCompile(`playback_delimiter='?(.)`).FindStringSubmatch
)

// parsePlaylist reads the argument of playback on a channel with a playback_delimiter, which may be empty.
// The argument can begin with variables of its own.
func parsePlaylist(argument, delimiter string) playlist {
	scope := findScope(argument)
	if own := findDelimiter(scope); own != nil {
		delimiter = own[1]
	}
	argument = strings.TrimPrefix(argument, scope)
	if delimiter != "" {
		argument = strings.ReplaceAll(argument, delimiter[:1], "!")
	}
	if argument == "silence" {
		return playlist{endlessSilence}
	}
	return strings.Split(strings.TrimPrefix(argument, listScheme), "!")
}

// storeOn sets a channel's variable music. FreeSWITCH expands hold_music again, so this does too.
func (p playlist) storeOn(l leg) esl.Word {
	return l.store(music, esl.Phrase("${eval(%s)}", esl.Quote(strings.Join(p, "!"))))
}

// once is the file that plays the stored playlist.
func (p playlist) once() esl.Word {
	if len(p) == 1 { // it may be a phrase, which no list can play
		return esl.Phrase("${" + music + "}")
	}
	return esl.Phrase(listScheme + "${" + music + "}")
}

// repeated is the list of files that repeats the stored playlist, and ends with silence.
func (p playlist) repeated() esl.Word {
	times := min(musicRepeats, max(1, (maxListed-1)/len(p)))
	files := slices.Repeat([]esl.Word{esl.Phrase("${" + music + "}")}, times)
	return joinWords(esl.Phrase("!"), append(files, esl.Phrase(endlessSilence)))
}
