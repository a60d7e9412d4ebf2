// Package backupfile writes and reads the file of linkctl backup. It never interprets a part's data.
//
// A file has the line "holdline backup 1", a gzip stream of length-delimited apipb.BackupPart messages,
// and the SHA-256 of both. The number is the format's version. Every later release must read it.
package backupfile
