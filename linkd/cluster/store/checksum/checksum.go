package checksum

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
)

// ErrMismatch reports an entry that differs from what its checksum was computed over.
var ErrMismatch = errors.New("checksum mismatch")

const version = 1

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal adds a checksum to an entry that has none.
func Seal(l *raft.Log) {
	if len(l.Extensions) == 0 {
		sum := of(l)
		l.Extensions = sum[:]
	}
}

// Verify returns ErrMismatch if the entry has a checksum that does not match.
func Verify(l *raft.Log) error {
	if len(l.Extensions) == 0 {
		return nil
	}
	if sum := of(l); !bytes.Equal(l.Extensions, sum[:]) {
		return fmt.Errorf("log entry %d: %w", l.Index, ErrMismatch)
	}
	return nil
}

func of(l *raft.Log) (field [5]byte) {
	var head [17]byte
	binary.BigEndian.PutUint64(head[0:], l.Index)
	binary.BigEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	field[0] = version
	binary.BigEndian.PutUint32(field[1:], crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, l.Data))
	return field
}
