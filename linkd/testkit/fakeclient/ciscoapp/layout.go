package ciscoapp

import (
	_ "embed"
	"fmt"
	"strconv"
	"strings"
	"sync"
)

//go:embed messages.txt
var messages string

// layout is how a message looks.
type layout struct {
	number   uint32
	name     string
	since    uint32 // protocol version
	fixed    []number
	floating map[uint16]uint32 // tag → protocol version that it is there from
}

// number is a field of a fixed part.
type number struct {
	name  string
	bytes int
	since uint32 // protocol version
}

type layouts struct {
	byNumber map[uint32]*layout
	byName   map[string]*layout
}

// known are the layouts of messages.txt.
var known = sync.OnceValue(func() layouts {
	all := layouts{map[uint32]*layout{}, map[string]*layout{}}
	for line := range strings.Lines(messages) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fixed, tags, _ := strings.Cut(line, "|")
		words := strings.Fields(fixed)
		l := &layout{number: uint32(decimal(words[0])), floating: map[uint16]uint32{}}
		l.name, l.since = fromVersion(words[1])
		for _, w := range words[2:] {
			f := number{bytes: 4}
			w, f.since = fromVersion(w)
			name, bytes, short := strings.Cut(w, ":")
			if f.name = name; short {
				f.bytes = decimal(bytes)
			}
			l.fixed = append(l.fixed, f)
		}
		for w := range strings.FieldsSeq(tags) {
			w, since := fromVersion(w)
			first, last, several := strings.Cut(w, "-")
			if !several {
				last = first
			}
			for tag := decimal(first); tag <= decimal(last); tag++ {
				l.floating[uint16(tag)] = since
			}
		}
		all.byNumber[l.number], all.byName[l.name] = l, l
	}
	return all
})

func fromVersion(word string) (what string, since uint32) {
	what, version, ok := strings.Cut(word, "@")
	if ok {
		since = uint32(decimal(version))
	}
	return what, since
}

func decimal(s string) int {
	n, err := strconv.Atoi(s)
	if err != nil {
		panic(fmt.Sprintf("messages.txt: %v", err))
	}
	return n
}
