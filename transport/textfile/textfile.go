package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// MaxBytes is the size limit of a text, measured as UTF-8.
const MaxBytes = 16 << 20

// maxStored allows for UTF-16, which stores ASCII in two bytes.
const maxStored = 2*MaxBytes + 2

// ErrTooLarge reports a text of more than MaxBytes.
var ErrTooLarge = fmt.Errorf("the file is larger than the limit of %d MiB", MaxBytes>>20)

var emptyLines = regexp.MustCompile(`^\s*\n`)

const bom = "\uFEFF"

// Read reads and decodes a file; see Decode. Its errors name the file.
func Read(name string) ([]byte, error) { return readFile(name, Decode) }

// ReadLines is Read for credentials: it leaves the bytes of a legacy code page unchanged.
func ReadLines(name string) ([]byte, error) { return readFile(name, toLines) }

// ReadPassword returns a file's text without trailing white space, which cmd.exe's echo adds,
// and without leading empty lines. Unlike Read, it leaves the bytes of a legacy code page
// unchanged, because the peer compares bytes.
func ReadPassword(name string) (string, error) {
	text, err := ReadLines(name)
	return string(bytes.TrimRight(text[len(emptyLines.Find(text)):], " \t\n")), err
}

// ReadFrom is Read for a stream. name is used in errors.
func ReadFrom(name string, r io.Reader) ([]byte, error) { return read(name, r, Decode) }

func readFile(name string, decode func([]byte) ([]byte, error)) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > maxStored {
		return nil, fmt.Errorf("%s: %w", name, ErrTooLarge)
	}
	return read(name, f, decode)
}

func read(name string, r io.Reader, decode func([]byte) ([]byte, error)) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxStored+1))
	if err == nil {
		data, err = decode(data)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return data, nil
}

// Decode converts a file's content to UTF-8 with "\n" line ends and no byte order mark.
// It accepts UTF-8, UTF-16 and UTF-32, and reads a line that is not valid UTF-8 as
// Windows-1252, which includes Latin-1. The result may share memory with data.
func Decode(data []byte) ([]byte, error) {
	text, err := toLines(data)
	if err != nil || utf8.Valid(text) {
		return text, err
	}
	// Line by line: a UTF-8 file that was edited in a legacy editor has both encodings.
	out, legacy := make([]byte, 0, len(text)), charmap.Windows1252
	for line := range bytes.Lines(text) {
		if utf8.Valid(line) {
			out = append(out, line...)
			continue
		}
		for _, b := range line {
			if out = utf8.AppendRune(out, legacy.DecodeByte(b)); len(out) > MaxBytes {
				return nil, ErrTooLarge
			}
		}
	}
	if len(out) > MaxBytes {
		return nil, ErrTooLarge
	}
	return out, nil
}

// toLines is Decode without the conversion of legacy code pages.
func toLines(data []byte) (text []byte, err error) {
	if len(data) > maxStored {
		return nil, ErrTooLarge
	}
	for _, f := range binaryFormats {
		if bytes.HasPrefix(data, []byte(f.magic)) {
			return nil, errors.New("the file is " + f.advice)
		}
	}
	if wide := wideEncoding(data); wide != nil {
		if data, err = wide.NewDecoder().Bytes(data); err != nil {
			return nil, fmt.Errorf("the file is damaged UTF-16 or UTF-32: save it as UTF-8: %w", err)
		}
	}
	// Concatenated files have a byte order mark at the start of each part.
	text = bytes.TrimLeft(data, bom)
	for _, end := range []string{"\r\r\n", "\r\n", "\r", "\n" + bom} {
		if bytes.Contains(text, []byte(end)) {
			text = bytes.ReplaceAll(text, []byte(end), []byte("\n"))
		}
	}
	text = bytes.TrimRight(text, "\x1a\x00") // the DOS end-of-file mark, or padding
	if len(text) > MaxBytes {
		return nil, ErrTooLarge
	}
	if i := bytes.IndexByte(text, 0); i >= 0 {
		return nil, fmt.Errorf("line %d has a NUL byte: the file is binary or mixes encodings; save it as UTF-8 text", 1+bytes.Count(text[:i], []byte("\n")))
	}
	return text, nil
}

var binaryFormats = []struct{ magic, advice string }{
	{"PK\x03\x04", "a ZIP archive or a workbook (.xlsx, .ods), not text: unpack it, or save the sheet as CSV"},
	{"\xd0\xcf\x11\xe0", "an Office document (.xls, .doc), not text: save it as CSV or plain text"},
	{"\x1f\x8b", "compressed with gzip, not text: unpack it"},
}

// wideEncoding detects UTF-16 and UTF-32. It returns nil for other encodings.
func wideEncoding(data []byte) encoding.Encoding {
	starts := func(mark string) bool { return bytes.HasPrefix(data, []byte(mark)) }
	// Without a byte order mark, ASCII characters leave a NUL in every second byte.
	var nuls [2]int
	sample := data[:min(len(data), 512)]
	for i, b := range sample {
		if b == 0 {
			nuls[i%2]++
		}
	}
	switch {
	case starts("\xff\xfe\x00\x00"):
		return utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)
	case starts("\x00\x00\xfe\xff"):
		return utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)
	case starts("\xff\xfe"), nuls[1] > len(sample)/4 && nuls[0] <= nuls[1]/8:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case starts("\xfe\xff"), nuls[0] > len(sample)/4 && nuls[1] <= nuls[0]/8:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	}
	return nil
}
