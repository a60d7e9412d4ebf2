package checksum

import (
	"encoding/hex"
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func sealed() *raft.Log {
	l := &raft.Log{Index: 7, Term: 3, Type: raft.LogConfiguration, Data: []byte("members")}
	Seal(l)
	return l
}

// The expected value was computed with a bitwise CRC-32C.
func TestStoredFormat(t *testing.T) {
	if got := hex.EncodeToString(sealed().Extensions); got != "0168749ec4" {
		t.Errorf("the checksum field is %s", got)
	}
}

func TestEveryFieldIsCovered(t *testing.T) {
	if err := errors.Join(Verify(sealed()), Verify(&raft.Log{Index: 1, Data: []byte("from an earlier release")})); err != nil {
		t.Fatal(err)
	}
	for name, corrupt := range map[string]func(*raft.Log){
		"index":    func(l *raft.Log) { l.Index ^= 1 },
		"term":     func(l *raft.Log) { l.Term ^= 1 << 40 },
		"type":     func(l *raft.Log) { l.Type = raft.LogNoop },
		"data":     func(l *raft.Log) { l.Data[3] ^= 4 },
		"version":  func(l *raft.Log) { l.Extensions[0] ^= 2 },
		"checksum": func(l *raft.Log) { l.Extensions = l.Extensions[:4] },
	} {
		l := sealed()
		corrupt(l)
		if Seal(l); !errors.Is(Verify(l), ErrMismatch) { // a follower must not seal it anew
			t.Errorf("a corrupt %s passes", name)
		}
	}
}
