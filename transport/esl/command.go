package esl

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ErrUnsafe reports a text that the server could take for syntax.
var ErrUnsafe = errors.New("not permitted in an event socket command")

// constant is a string that other packages can give only as an untyped constant, never from a variable.
type constant string

// Word is a part of a command. An invalid one, such as the zero value, makes its command invalid.
type Word struct {
	text  string
	valid bool
}

// Valid reports whether the word can be sent.
func (w Word) Valid() bool { return w.valid }

// No word starts with a hyphen, which marks an option.
var (
	isNumber      = regexp.MustCompile(`^[0-9*#+]{1,64}$`).MatchString
	isDigits      = regexp.MustCompile(`^[0-9*#A-Dw]{1,128}$`).MatchString
	isName        = regexp.MustCompile(`^[A-Za-z0-9+][A-Za-z0-9+._@-]{0,254}$`).MatchString
	isID          = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9+._@:=-]{0,254}$`).MatchString
	hasListSyntax = regexp.MustCompile(`^[\pL0-9+][\pL0-9+._@,:/#*& -]*$`).MatchString
)

// isList counts the characters itself, because a counted repetition of \pL compiles to 5 MB.
func isList(s string) bool { return utf8.RuneCountInString(s) <= 255 && hasListSyntax(s) }

// Number is a number to dial: digits, *, # and +.
func Number(s string) Word { return Word{s, isNumber(s)} }

// Digits are DTMF digits. A comma is a pause.
func Digits(s string) Word {
	return Word{strings.ReplaceAll(s, ",", "w"), !strings.Contains(s, "w") && isDigits(strings.ReplaceAll(s, ",", "w"))}
}

// Name is the name of a user, domain, context, agent or variable.
func Name(s string) Word { return Word{s, isName(s)} }

// ID is a channel's ID, which another program or a caller may have chosen.
func ID(s string) Word { return Word{s, isID(s) && !strings.Contains(s, ":_:")} }

// Data is any text, percent-encoded. The server does not encode it again in events, so it returns as it was.
func Data(s string) Word {
	var encoded strings.Builder
	for _, b := range []byte(s) {
		if 'a' <= b|0x20 && b|0x20 <= 'z' || '0' <= b && b <= '9' || b == '.' || b == '+' || b == '-' && encoded.Len() > 0 {
			encoded.WriteByte(b)
		} else {
			fmt.Fprintf(&encoded, "%%%02X", b)
		}
	}
	return Word{encoded.String(), len(s) <= maxValue}
}

// Quote returns an expression that the server expands to any text, without expanding the text itself.
func Quote(s string) Word {
	return Word{"${url_decode(" + Data(s).text + ")}", len(s) <= maxQuoted}
}

// maxQuoted is the length of the longest text for Quote.
const maxQuoted = 16 << 10

// Phrase replaces each %s of a format by a word.
func Phrase(format constant, words ...Word) Word {
	parts := strings.Split(string(format), "%s")
	if len(parts) != len(words)+1 {
		return Word{}
	}
	phrase := Word{parts[0], true}
	for i, w := range words {
		phrase = Word{phrase.text + w.text + parts[i+1], phrase.valid && w.valid}
	}
	return phrase
}

// Literal returns an expression that the server expands to a word, without expanding the word itself. It has
// none of the characters |, ~ and ', so it can be an item of a list that uses them. The word's
// brackets must be balanced.
func Literal(w Word) Word {
	return Word{"${url_decode(" + literalEscapes.Replace(w.text) + ")}", w.valid}
}

var literalEscapes = strings.NewReplacer("%", "%25", "$", "%24", "|", "%7C", "~", "%7E", "'", "%27", `\`, "%5C")

// Variables are channel variables for a dial string.
type Variables struct {
	pairs []Word
}

// Set adds a variable, unless its value is empty.
func (v *Variables) Set(name string, value Word) {
	if value.text != "" || !value.valid {
		v.pairs = append(v.pairs, Phrase("%s=%s", Name(name), value))
	}
}

// Copy adds a variable with a value from the server, such as a list with commas, colons or spaces. It omits
// any other value.
func (v *Variables) Copy(name, value string) {
	if CanCopy(value) {
		v.Set(name, Word{value, true})
	}
}

// CanCopy reports whether [Variables.Copy] adds a value.
func CanCopy(value string) bool { return isList(value) && !strings.Contains(value, ":_:") }

// Word returns the variables in braces.
func (v *Variables) Word() Word {
	all, separator := Word{"{", true}, ","
	if slices.ContainsFunc(v.pairs, func(w Word) bool { return strings.Contains(w.text, ",") }) {
		all.text, separator = "{^^;", ";"
	}
	for i, w := range v.pairs {
		if i > 0 {
			all.text += separator
		}
		all = Phrase("%s%s", all, w)
	}
	return Phrase("%s}", all)
}

// Command is a request to the server.
type Command struct{ lines Word }

// API runs a command of the server's console. The connection receives no events until it returns.
func API(format constant, words ...Word) Command {
	return Command{Phrase("api %s", Phrase(format, words...))}
}

// Background is API for a command that takes long. Its result is a BACKGROUND_JOB event with a Job-UUID.
func Background(job Word, format constant, words ...Word) Command {
	return Command{Phrase("bgapi %s\nJob-UUID: %s", Phrase(format, words...), job)}
}

// Execute runs an application on a channel, while the channel that it is bridged to hears music.
func Execute(channel Word, application constant, argument Word) Command {
	return Command{Phrase("sendmsg %s\ncall-command: execute\nhold-bleg: true\nexecute-app-name: %s\nexecute-app-arg: %s", channel, Phrase(application), argument)}
}

// Evaluate has a channel expand a text, and does not wait for that. The text is sent as a body: the server reads
// all else byte by byte, and yields its processor after each.
func Evaluate(channel, text Word) Command {
	return Command{Phrase("sendmsg %s\ncall-command: execute\nexecute-app-name: eval\n%s", channel, asBody(text))}
}

// Play has a channel play a file, and does not wait for that. Until the end, the channel's bridge carries no
// audio, and further applications wait.
func Play(channel, file Word) Command {
	return Command{Phrase("sendmsg %s\ncall-command: execute\nevent-lock: true\nevent-lock-pri: true\nexecute-app-name: playback\n%s", channel, asBody(file))}
}

// Run has a channel run the applications of an inline dialplan, and does not wait for that. Until the end, the
// channel's bridge carries no audio. Further applications wait if exclusive is set, and otherwise interrupt these.
// argument is that of execute_extension.
func Run(channel, argument Word, exclusive bool) Command {
	locks := Phrase("")
	if exclusive {
		locks = Phrase("event-lock: true\nevent-lock-pri: true\n")
	}
	return Command{Phrase("sendmsg %s\ncall-command: execute\n%sexecute-app-name: execute_extension\n%s", channel, locks, asBody(argument))}
}

func asBody(text Word) Word {
	return Phrase("content-type: text/plain\ncontent-length: %s\n\n%s", Number(strconv.Itoa(len(text.text))), text)
}

// Err returns ErrUnsafe if the command cannot be sent. The server replaces a command that names its own
// module by one that reloads or unloads it.
func (c Command) Err() error {
	if !c.lines.valid || strings.Contains(strings.ToLower(c.lines.text), "mod_event_socket") {
		return ErrUnsafe
	}
	return nil
}

// String returns the command's lines.
func (c Command) String() string { return c.lines.text }
