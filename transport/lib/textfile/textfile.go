package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// MaxBytes is the size limit of a text, measured as UTF-8.
const MaxBytes = 16 << 20

// maxStored allows for UTF-16, which stores ASCII in two bytes.
const maxStored = 2*MaxBytes + 2

// ErrTooLarge reports a text of more than MaxBytes.
var ErrTooLarge = fmt.Errorf("the file is larger than the limit of %d MiB", MaxBytes>>20)

// ErrNotUTF8 reports a value in a legacy code page.
var ErrNotUTF8 = errors.New("the text is not UTF-8: save the file as UTF-8")

var errBinary = errors.New(`a NUL byte shows a workbook, an archive, or an encoding other than UTF-8 and UTF-16 with a byte order mark: ` +
	`save the file as UTF-8 text, which a spreadsheet calls "CSV UTF-8"`)

// LineError is an error in one line of a text.
type LineError struct {
	Line int // counted from 1
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }
func (e *LineError) Unwrap() error { return e.Err }

func errorAt(text []byte, offset int, err error) error {
	return &LineError{1 + bytes.Count(text[:offset], []byte("\n")), err}
}

var emptyLines = regexp.MustCompile(`^\s*\n`)

const bom = "\uFEFF"

// Read reads and decodes a file; see Decode. Its errors name the file.
func Read(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > maxStored {
		return nil, fmt.Errorf("%s: %w", name, ErrTooLarge)
	}
	return ReadFrom(name, f)
}

// ReadPassword returns a file's text without trailing white space, which cmd.exe's echo adds,
// and without leading empty lines.
func ReadPassword(name string) (string, error) {
	text, err := Read(name)
	return string(bytes.TrimRight(text[len(emptyLines.Find(text)):], " \t\n")), err
}

// ReadFrom is Read for a stream. name is used in errors.
func ReadFrom(name string, r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxStored+1))
	if err == nil {
		data, err = Decode(data)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return data, nil
}

// Decode returns a file's text with "\n" line ends and no byte order mark. It converts UTF-16 that has
// such a mark, and leaves all other bytes unchanged, so the result may be invalid UTF-8.
func Decode(data []byte) ([]byte, error) {
	if len(data) > maxStored {
		return nil, ErrTooLarge
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	if err != nil {
		return nil, fmt.Errorf("decode the text: %w", err)
	}
	// Concatenated files have a byte order mark before each part, and may end with DOS's end-of-file mark or padding.
	text = bytes.TrimRight(bytes.TrimLeft(text, bom), "\x1a\x00")
	for _, end := range []string{"\r\r\n", "\r\n", "\r", "\n" + bom} {
		if bytes.Contains(text, []byte(end)) {
			text = bytes.ReplaceAll(text, []byte(end), []byte("\n"))
		}
	}
	if len(text) > MaxBytes {
		return nil, ErrTooLarge
	}
	if i := bytes.IndexByte(text, 0); i >= 0 {
		return nil, errorAt(text, i, errBinary)
	}
	return text, nil
}
