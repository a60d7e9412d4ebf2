// Package textfile decodes the text files that operators supply: configuration, CSV, passwords, tokens,
// secrets and PEM files. It also encodes the CSV of call lists.
//
// A file is UTF-8, or UTF-16 with a byte order mark. A legacy code page is ambiguous, so its bytes pass
// unchanged: a password keeps them, and a reader of values must reject them with ErrNotUTF8.
//
// An error never quotes the text, because the file may hold a secret.
package textfile
