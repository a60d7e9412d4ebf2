// Package dnfile reads and writes the CSV files of linkctl dn import and dn export.
//
// It finds the header and the delimiter, and undoes a spreadsheet's number formats where no digit is in
// doubt. It rejects every other damage with the line and a remedy. An exported cell reads back unchanged,
// and never runs as a formula. docs/reference/files.md describes the format.
package dnfile
