package callmodel

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"unicode"
)

func TestCaseFoldingIsThatOfUnicode15(t *testing.T) {
	// The checksum of the same list in Go 1.26, with which release 0.17 was built.
	const want = "c4f1be9d05a741e94a4d91fbb93b5e6af81d749ff1f945fe6cb8cfd6be568bec"
	pairs := sha256.New()
	for r := range unicode.MaxRune + 1 {
		other := unicode.SimpleFold(r)
		if other != r && equalFold(string(r), string(other)) {
			fmt.Fprintf(pairs, "%05X %05X\n", r, other)
		}
	}
	if got := fmt.Sprintf("%x", pairs.Sum(nil)); got != want {
		t.Errorf("the case pairs have the checksum %s, want %s: add the new pairs of Unicode %s to laterLetters", got, want, unicode.Version)
	}
}

func TestNameWithALaterLetterStillFoldsItsOthers(t *testing.T) {
	if !equalFold("Büro-ɤ1", "BÜRO-ɤ1") {
		t.Error("two spellings that differ only in older letters are unequal")
	}
}
