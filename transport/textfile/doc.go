// Package textfile is the decoder for all text files that operators supply:
// configuration, CSV, passwords, tokens, secrets and PEM files. It accepts the encodings
// and line ends that editors, spreadsheets and PowerShell write. It also encodes the CSV of call lists.
//
// It never interprets the text, and never quotes it in an error: the file may hold a secret.
package textfile
