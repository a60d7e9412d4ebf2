package freeswitch

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/esl"
)

const (
	// music is on a held channel, and has the files of its playlist.
	music = "holdline_moh"
	// holdMusic is the music that a phone's peer hears, unless the phone has temporaryMusic.
	holdMusic, temporaryMusic = "hold_music", "temp_hold_music"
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

// isOneFile matches a path or a stream without any character that could be a playback_delimiter.
var isOneFile = regexp.MustCompile(`^(\w+://)?[\w/.-]+$`).MatchString

// musicOf returns the playlist for the peer of a phone's dump. It avoids queries that name a channel, because a busy
// server reads each byte of a command slowly.
func (r *request) musicOf(phone esl.Event, peer string) (playlist, error) {
	argument, err := r.musicSetting(phone)
	if err != nil || isOneFile(argument) {
		return parsePlaylist(argument, ""), err
	}
	delimiter, err := r.variableOf(peer, "playback_delimiter")
	return parsePlaylist(argument, delimiter), err
}

// musicSetting returns the argument of playback for a hold by the phone of a dump, which lacks the global variables.
func (r *request) musicSetting(phone esl.Event) (string, error) {
	names := []string{temporaryMusic, holdMusic}
	if holderOf(phone) != "" { // a hold by request has replaced the first
		names = names[1:]
	}
	for _, name := range names {
		switch own := phone[variable+name]; {
		case isOneFile(own):
			return own, nil
		case own != "": // the dump may have truncated a list
			return r.variableOf(phone[channelID], name)
		}
		global, err := r.query(esl.API("global_getvar %s", esl.Name(name)))
		if err != nil || global != "" {
			return global, err
		}
	}
	return defaultMusic, nil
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
