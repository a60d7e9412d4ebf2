package esl

import (
	"strings"
	"testing"
)

func TestListIsLimitedTo255Characters(t *testing.T) {
	if longest := strings.Repeat("ä", 255); !isList(longest) || isList(longest+"a") {
		t.Error("the longest list does not have 255 characters")
	}
}
