package backupfile

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"

	"google.golang.org/protobuf/encoding/protodelim"

	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	firstLine = "holdline backup %d\n"
	version   = 1
	maxPart   = 64 << 20 // bytes
	// gzipLevel needs half the CPU time of the default, for a file that is 7 % larger.
	gzipLevel = 3
)

var (
	errForeign = errors.New("it is not a file of linkctl backup; linkctl apply reads an export")
	errDamaged = errors.New("it is damaged or incomplete: use another copy, transferred in binary mode")
)

// Writer writes a file. The first part must have the header.
type Writer struct {
	file  io.Writer
	sum   hash.Hash
	parts *gzip.Writer
}

// NewWriter begins a file.
func NewWriter(file io.Writer) (*Writer, error) {
	sum := sha256.New()
	summed := io.MultiWriter(file, sum)
	parts, err := gzip.NewWriterLevel(summed, gzipLevel)
	if err == nil {
		_, err = fmt.Fprintf(summed, firstLine, version)
	}
	return &Writer{file, sum, parts}, err
}

// Add appends a part.
func (w *Writer) Add(part *apipb.BackupPart) error {
	_, err := protodelim.MarshalTo(w.parts, part)
	return err
}

// Finish completes the file. Without it, Open rejects the file.
func (w *Writer) Finish() error {
	if err := w.parts.Close(); err != nil {
		return err
	}
	_, err := w.file.Write(w.sum.Sum(nil))
	return err
}

// File is a verified backup. It stays compressed in memory, so it cannot change during a restore.
type File struct {
	Header *apipb.BackupHeader
	parts  []byte
}

// Open reads and verifies a whole file.
func Open(r io.Reader) (*File, error) {
	in := bufio.NewReader(r)
	start, err := in.Peek(64)
	if err != nil && err != io.EOF {
		return nil, err
	}
	var format int
	if _, err := fmt.Sscanf(string(start), firstLine, &format); err != nil {
		return nil, errForeign
	}
	if format > version {
		return nil, fmt.Errorf("it has format %d of a newer release, and this one reads format %d: upgrade Holdline", format, version)
	}
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	content := data[:max(len(data)-sha256.Size, 0)]
	if sum := sha256.Sum256(content); !bytes.Equal(sum[:], data[len(content):]) {
		return nil, errDamaged
	}
	f := new(File)
	_, f.parts, _ = bytes.Cut(content, []byte("\n"))
	var calls uint32
	err = f.each(func(part *apipb.BackupPart) error {
		if f.Header == nil {
			f.Header = part.Header
		}
		calls += part.Calls
		return nil
	})
	if err != nil || f.Header == nil || calls != f.Header.Calls {
		return nil, errDamaged
	}
	return f, nil
}

// Parts calls fn for each part after the header, until it fails.
func (f *File) Parts(fn func(*apipb.BackupPart) error) error {
	return f.each(func(part *apipb.BackupPart) error {
		if part.Header != nil {
			return nil
		}
		return fn(part)
	})
}

func (f *File) each(fn func(*apipb.BackupPart) error) error {
	unpacked, err := gzip.NewReader(bytes.NewReader(f.parts))
	if err != nil {
		return err
	}
	for in := bufio.NewReader(unpacked); err == nil; {
		part := new(apipb.BackupPart)
		err = protodelim.UnmarshalOptions{MaxSize: maxPart}.UnmarshalFrom(in, part)
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = fn(part)
		}
	}
	return err
}
