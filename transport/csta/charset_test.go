package csta

import "testing"

func TestTextFollowsTheDeclaredEncoding(t *testing.T) {
	declared := func(name string) string { return `<?xml version="1.0" encoding="` + name + `"?>` }
	for body, want := range map[string]string{
		declared("windows-1251") + "<a>\xc6</a>": declared("windows-1251") + "<a>Ж</a>",
		declared("cp1251") + "<a>\xc6</a>":       declared("cp1251") + "<a>Ж</a>",
		declared("ISO-8859-15") + "<a>\xa4</a>":  declared("ISO-8859-15") + "<a>€</a>",
		declared("utf-16") + "<a>é</a>":          declared("utf-16") + "<a>é</a>",
		declared("nonsense") + "<a>é</a>":        declared("nonsense") + "<a>é</a>",
		"<a>\xe9</a>":                            "<a>é</a>",
		"\xff\xfe<\x00a\x00/\x00>\x00":           "<a/>",
		"\x00<\x00a\x00/\x00>":                   "<a/>",
	} {
		if got, _ := Text([]byte(body)); got != want {
			t.Errorf("%q is read as %q, want %q", body, got, want)
		}
	}
}
