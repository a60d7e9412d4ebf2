package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// frameHead is the size of what precedes the index of a segment, in octets. Zeros
// there end the segment.
const frameHead = 8

// mendTail mends what wal.Open of v0.4.2 doesn't: the last segment is full, and the
// process ended before the list of segments said so. It takes such a segment for one
// that can be appended to, and then every write fails with "segment is sealed". If the
// segment's index is whole, a new segment is begun. If not, for want of power or of
// room on the disk, the write that it came with was never acknowledged: it is cut off.
func mendTail(at string) (err error) {
	list := &metadb.BoltMetaDB{}
	defer func() { err = errors.Join(err, list.Close()) }()
	state, err := list.Load(at)
	if err != nil || len(state.Segments) == 0 {
		return err
	}
	tail := &state.Segments[len(state.Segments)-1]
	if !tail.SealTime.IsZero() {
		return nil
	}
	files := segment.NewFiler(at, fs.New())
	file, err := files.RecoverTail(*tail)
	if errors.Is(err, os.ErrNotExist) {
		return nil // wal.Open makes it
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	full, index, err := file.Sealed()
	if err != nil || !full {
		return err
	}
	now := time.Now()
	sealed := *tail
	sealed.SealTime, sealed.MaxIndex, sealed.IndexStart = now, file.LastIndex(), index
	name := filepath.Join(at, segment.FileName(*tail))
	if !readable(files, sealed, file) {
		return cutOff(name, int64(index)-frameHead)
	}
	if err := syncFile(name); err != nil { // what was read may never have reached the disk
		return err
	}
	*tail = sealed
	state.Segments = append(state.Segments, types.SegmentInfo{
		ID: state.NextSegmentID, BaseIndex: sealed.MaxIndex + 1, MinIndex: sealed.MaxIndex + 1,
		Codec: tail.Codec, SizeLimit: tail.SizeLimit, CreateTime: now,
	})
	state.NextSegmentID++
	return list.CommitState(state)
}

// readable tells whether a sealed segment gives by its index what the same file gave
// before it was sealed.
func readable(files *segment.Filer, s types.SegmentInfo, before types.SegmentReader) bool {
	r, err := files.Open(s)
	if err != nil {
		return false
	}
	defer r.Close()
	for i := s.MinIndex; i <= s.MaxIndex; i++ {
		want, err := before.GetLog(i)
		if err != nil {
			return false
		}
		got, err := r.GetLog(i)
		same := err == nil && bytes.Equal(got.Bs, want.Bs)
		want.Close()
		if err == nil {
			got.Close()
		}
		if !same {
			return false
		}
	}
	return true
}

// cutOff makes a file zeros from an offset on, and leaves it as long as it was.
func cutOff(name string, from int64) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(from), f.Truncate(info.Size()), f.Sync())
}

func syncFile(name string) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
