package config

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
)

// allocated returns the bytes that f allocates, freed or not.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestCostlyFilesAreRejectedCheaply(t *testing.T) {
	rep := strings.Repeat
	value := func(expr string) string { return "client \"a\" {\n  addresses = " + expr + "\n}\n" }
	var ranges string
	for i := range 100 {
		ranges += fmt.Sprintf("dn_range {\n from = \"%03d00000\"\n to = \"%03[1]d99999\"\n}\n", i)
	}
	for name, tc := range map[string]struct{ file, want string }{
		"brackets":             {value(rep("[", 100_000) + rep("]", 100_000)), "x.hcl:2:46: blocks and brackets are nested deeper than the limit of 32"},
		"parentheses":          {value(rep("(", 100_000)), "nested deeper"},
		"blocks":               {rep("a {\n", 100_000), "nested deeper"},
		"templates":            {value(rep(`"${`, 100_000)), "nested deeper"},
		"in a heredoc":         {value("<<E\n${" + rep("[", 100_000) + "}\nE"), "more operators and brackets than the limit"},
		"directives":           {value(`"` + rep("%{if true}", 5000) + `"`), "more operators"},
		"negations":            {value(rep("!", 100_000) + "true"), "more operators"},
		"conditionals":         {value(rep("true?1:", 100_000) + "1"), "longer than the limit of 300 KiB"},
		"loops":                {value(rep("[for a in [1,2,3,4,5,6,7,8,9]:", 12) + "a" + rep("]", 12)), "must be a literal value"},
		"exponent":             {value(`["${1e99999999}x"]`), "must be a literal value"},
		"exponent in a string": {value(`["${"1e99999999" * 1}x"]`), "must be a literal value"},
		"ranges":               {pbx("p", ranges), `with switch "p" the file has 10000000 DNs, and the limit is 500000`},
		"DN blocks":            {pbx("p", rep("dn \"1\" {}\n", MaxDNs+1)), "more DNs than the limit of 500000"},
		"other blocks":         {rep("a {}\n", 100_000), "more blocks than the limit of 20000"},
		"size":                 {rep("\n", MaxBytes+1), "larger than the limit of 16 MiB"},
		"not HCL":              {rep("2001,station\n", 100_000), "x.hcl:1:1: Argument or block definition required"},
	} {
		var err error
		src := []byte(tc.file)
		used := allocated(func() { _, err = ParseShared("x.hcl", src) })
		if err == nil || !strings.Contains(err.Error(), tc.want) || used > 100<<20 {
			t.Errorf("%s: %d MiB, %.200v; want %s", name, used>>20, err, tc.want)
		}
	}
}

// Splitting a file into statements changes neither its meaning nor the positions of errors.
func TestLargeBlocks(t *testing.T) {
	filler := strings.Repeat("  # a comment with \" and { and <<E\n", 200)
	tricky := "/* } \n */ dn \"a}\" { aliases = [\"#\\\"\", \"$${\", \"${\"[\"}\"] } // {\n" +
		"dn \"2\" {\n aliases = [\n\"x\", # ]\n]\n}\napplication = <<-E\n  }\n  E\nspares = (1 +\n 2)\n"
	want, err := ParseShared("x.hcl", []byte(pbx("p", tricky)))
	if err != nil {
		t.Fatal(err)
	}
	got, err := ParseShared("x.hcl", []byte(pbx("p", filler+tricky+filler)))
	if diff := cmp.Diff(want, got); err != nil || diff != "" || got.Switches[0].Spares != 3 {
		t.Errorf("%v\n%s", err, diff)
	}
	large := pbx("p", filler)
	for file, want := range map[string]string{
		pbx("p", filler+`  dn "1" { kind = "x" }`):       `x.hcl:203:19: kind is "x"`,
		pbx("p", "spares = 1\n"+filler+"spares = 2"):     "x.hcl:204:1: Attribute redefined",
		strings.TrimSuffix(large, "}\n"):                 "x.hcl:1:12: Unclosed configuration block",
		strings.TrimSuffix(large, "\n") + " limits {}\n": "unexpected text after the closing brace",
		large + "/* limits {}\n":                         "x.hcl:205:1: ",
	} {
		if _, err := ParseShared("x.hcl", []byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// A file is accepted only if the HCL library accepts it as a whole.
func FuzzStatements(f *testing.F) {
	for _, s := range []string{small, "a = <<E\nE\n", "a { b = \"${\"}\" }\n/* */", "a = 1 /*\n*/ b = 2\n", "a {}\n}\n", "\"\\"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if len(s) > 1000 || strings.ContainsFunc(s, func(r rune) bool { return r > '~' || r < ' ' && r != '\n' }) {
			t.Skip()
		}
		d := newDecoder(t.Context(), "x.hcl")
		d.read([]byte(s))
		_, diags := hclsyntax.ParseConfig([]byte(s), "x.hcl", hcl.InitialPos)
		if diags.HasErrors() != (len(d.errs) > 0) && !strings.Contains(d.errs.Error(), "limit") {
			t.Fatalf("whole: %v; by statement: %v", diags, d.errs)
		}
	})
}

func manyDNs(n int) *Shared {
	sw := NewSwitch()
	sw.Name, sw.Links = "pbx", []Link{{Name: "a", Address: "h:1", Priority: 1}}
	for i := range n {
		sw.DNs = append(sw.DNs, DN{Number: fmt.Sprint(100000 + i), Kind: "station", ServiceFrom: "switch", Aliases: []string{fmt.Sprint("+4930", 100000+i)}})
	}
	return &Shared{Switches: []Switch{sw}}
}

func TestCancellationStopsWork(t *testing.T) {
	s := manyDNs(5000)
	src := s.Write()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var readErr, compareErr error
	used := allocated(func() {
		_, _, readErr = ReadShared(ctx, "x.hcl", src)
		_, compareErr = new(Shared).ChangesContext(ctx, s)
	})
	if !errors.Is(readErr, context.Canceled) || !errors.Is(compareErr, context.Canceled) || used > 2<<20 {
		t.Errorf("%v, %v, %d KiB", readErr, compareErr, used>>10)
	}
}

func TestWriteIsLinearAndFormatted(t *testing.T) {
	s := manyDNs(5000)
	if used := allocated(func() { s.Write() }); used > 20<<20 { // 200 MB for 50,000
		t.Errorf("%d MiB for 5,000 DNs", used>>20)
	}
	c, err := Load(filepath.Join("testdata", "full.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(hclwrite.Format([]byte(c.String()))), c.String()); diff != "" {
		t.Error(diff)
	}
}

func TestGrowthBeyondTheLimits(t *testing.T) {
	with := func(ranges int) *Shared {
		s := manyDNs(1)
		for i := range ranges {
			s.Switches[0].Ranges = append(s.Switches[0].Ranges, Range{From: fmt.Sprint(10+i, "00000"), To: fmt.Sprint(10+i, "99999")})
		}
		return s
	}
	if err := with(5).CheckGrowth(with(4)); err == nil || !strings.Contains(err.Error(), "500001 DNs") {
		t.Errorf("growing: %v", err)
	}
	if err := with(6).CheckGrowth(with(7)); err != nil {
		t.Errorf("shrinking: %v", err)
	}
}

func TestDoubtfulDNs(t *testing.T) {
	file := pbx("p", "dn \"1\" {\n kind = \"acd\"\n site = \"New York\"\n aliases = [\"+49 30 1234\"]\n default_route = \"2\"\n}")
	s, warnings, err := ReadShared(t.Context(), "x.hcl", []byte(file))
	if err != nil || len(warnings) != 3 || !strings.HasPrefix(warnings[0].Error(), `x.hcl:5:9: site "New York" is accepted, but should be 1 to 63`) {
		t.Fatalf("%v, warnings: %v", err, warnings)
	}
	if got := s.Switches[0].DNs[0].Warnings(); len(got) != 3 {
		t.Errorf("warnings of the DN alone: %q", got)
	}
	if _, err := Parse("x.hcl", []byte(small+file)); err == nil {
		t.Error("a node's file is checked as leniently as a backup")
	}
}

func TestUnknownOwnerIsAWarning(t *testing.T) {
	c, err := Parse("x.hcl", []byte(small+"client \"a\" {\n  addresses = [\"10.0.0.1\"]\n}\n"+pbx("p", "dn \"1\" {\n service_from = \"client\"\n owner_clients = [\"a\", \"b\"]\n}")))
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Warnings(); len(got) != 1 || !strings.HasPrefix(got[0], `dn "1": owner_clients names "b", which matches no client block`) {
		t.Errorf("%q", got)
	}
}

func TestUnquotedNumberKeepsItsZeros(t *testing.T) {
	_, err := ParseShared("x.hcl", []byte(pbx("p", "dn_range {\n from = 0100\n to = \"0101\"\n}")))
	if err == nil || !strings.HasSuffix(err.Error(), `must be quoted: write from = "0100"`) {
		t.Error(err)
	}
}

// A diagnostic may only advise a value that is then accepted.
func TestAdviceForAValueOfTheWrongType(t *testing.T) {
	for setting, want := range map[string]string{
		"linger = 30":         `linger is 30, but must be a string in quotes: a duration in whole units up to 168h like "90s" or "1m30s", "0", or "forever"`,
		"linger = 0":          `linger is the number 0, but must be quoted: write linger = "0"`,
		"standby = 1":         `standby is 1, but must be a string in quotes: "hot", "warm" or "cold"`,
		"failback_after = 30": "failback_after is 30, but must be a duration in quotes: 1s..24h",
	} {
		if _, err := ParseShared("x.hcl", []byte(pbx("p", setting))); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", setting, err, want)
		}
	}
}

func TestFilesInUTF16(t *testing.T) {
	dir := t.TempDir()
	save := func(name, text string) string {
		data := []byte{0xff, 0xfe}
		for _, r := range strings.ReplaceAll(text, "\n", "\r\n") {
			data = append(data, byte(r), byte(r>>8))
		}
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
		return Quote(filepath.Join(dir, name))
	}
	save("n.hcl", "node {\n id = \"n1\"\n data_dir = \"d\"\n}\ncluster {\n secret_file = "+save("secret", strings.Repeat("ab", 32)+"\n")+"\n peer \"n1\" { address = \"h:7400\" }\n}\n"+
		pbx("p", "protocol = \"asterisk\"\nasterisk {\n user = \"u\"\n password_file = "+save("password", "pw\n")+"\n}"))
	c, err := Check(filepath.Join(dir, "n.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	if password, err := c.Password("p"); password != "pw" {
		t.Errorf("password %q, %v", password, err)
	}
}

func TestEmptyBackupIsAWarning(t *testing.T) {
	if _, warnings, err := ReadShared(t.Context(), "x.hcl", nil); err != nil || len(warnings) != 1 {
		t.Errorf("%v, warnings: %v", err, warnings)
	}
}
