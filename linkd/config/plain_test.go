package config

import (
	"cmp"
	"reflect"
	"slices"
	"testing"

	"github.com/hashicorp/hcl/v2"
)

var plainBlocks = map[string]bool{
	"dn \"1000\" {\n}\n": true,
	"dn \"+49 #{}/*\" {\n    display_name = \"Ann <<B\"\n    aliases      = [\"1\", \"\"]\n    x= \"\"\n  }\n": true,

	"dn \"1000\" {\n}":                                false,
	"dn \"1000\" {\n} # comment\n":                    false,
	"dn \"1\" \"2\" {\n}\n":                           false,
	"dn_range {\n}\n":                                 false,
	"dn \"1\" {\n  a = \"1\"\n  a = \"2\"\n}\n":       false,
	"dn \"1\" {\n  a = \"${1}\"\n}\n":                 false,
	"dn \"1\" {\n  a = \"\\u00e4\"\n}\n":              false,
	"dn \"1\" {\n  a = \"ä\"\n}\n":                    false,
	"dn \"1\" {\n  a = []\n}\n":                       false,
	"dn \"1\" {\n  a = [\"1\",\n  \"2\"]\n}\n":        false,
	"dn \"1\" {\n  a = \"1\" == \"1\"\n}\n":           false,
	"dn \"1\" {\n  a = \"1\"\n  link \"a\" {\n}\n}\n": false,
}

func TestOnlyPlainBlocksBypassTheLibrary(t *testing.T) {
	for text, want := range plainBlocks {
		if blk, _ := plainBlock([]byte(text), fileStart); blk != nil != want {
			t.Errorf("%q: plain is %t, want %t", text, blk != nil, want)
		}
	}
}

func FuzzPlainBlockEqualsTheLibrarys(f *testing.F) {
	for text := range plainBlocks {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, valueBytes := plainBlock([]byte(text), place{7, 3})
		if got == nil {
			return
		}
		var want body
		r := &reader{decoder: newDecoder(t.Context(), "f"), pos: hcl.Pos{Line: 7, Column: 3}}
		r.parse(&want, []byte(text))
		for _, blk := range want.blocks { // the library has the settings in a map
			slices.SortFunc(blk.attributes, func(a, b attribute) int { return cmp.Compare(a.at.line, b.at.line) })
		}
		if len(r.errs) > 0 || !reflect.DeepEqual(want, body{blocks: []*block{got}}) || valueBytes != r.valueBytes {
			t.Errorf("%q: got %+v of %d bytes, want %+v of %d: %v", text, got, valueBytes, want.blocks, r.valueBytes, r.errs)
		}
	})
}
