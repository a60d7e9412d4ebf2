package backupfile

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func sample(t *testing.T, announced uint32) []byte {
	var file bytes.Buffer
	w, err := NewWriter(&file)
	err = errors.Join(err, w.Add(&apipb.BackupPart{Header: &apipb.BackupHeader{Calls: announced}}), w.Add(&apipb.BackupPart{Data: []byte("data"), Calls: 2}), w.Finish())
	if err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestEveryDamageIsRejected(t *testing.T) {
	good := sample(t, 2)
	if f, err := Open(bytes.NewReader(good)); err != nil || f.Header.Calls != 2 {
		t.Fatalf("the intact file: %v", err)
	}
	damaged := [][]byte{append(bytes.Clone(good), '\n'), sample(t, 3)}
	for i := range good {
		flipped := bytes.Clone(good)
		flipped[i] ^= 1
		damaged = append(damaged, flipped, good[:i])
	}
	for _, file := range damaged {
		if _, err := Open(bytes.NewReader(file)); err == nil {
			t.Errorf("accepted %q", file)
		}
	}
}

func TestErrorsNameTheRemedy(t *testing.T) {
	for file, want := range map[string]string{"holdline backup 2\n": "upgrade", `switch "pbx" {}`: "linkctl apply", "holdline backup 1\r\nx": "binary mode"} {
		if _, err := Open(strings.NewReader(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
}
