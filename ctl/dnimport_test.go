package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/ctl/internal/dnfile"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// write makes a file for one test.
func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dns.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestExportImportsUnchanged(t *testing.T) {
	f := newFake()
	addr := serve(t, f)
	export := run(t, []string{addr}, "dn", "export")
	export.want(t, exitOK, "")
	golden(t, "dn-export.csv", export.out)

	r := run(t, []string{addr}, "dn", "import", write(t, export.out))
	r.want(t, exitOK, "")
	if r.out != "4 rows: 0 created, 0 changed, 4 unchanged, 0 refused\n" {
		t.Error(r.out)
	}

	r = runWith(t, t.Context(), export.out, []string{addr}, "--json", "dn", "import", "-")
	r.want(t, exitOK, "")
	if !strings.Contains(r.out, `"unchanged": 4`) {
		t.Error(r.out)
	}
}

func TestUserIDSurvivesExport(t *testing.T) {
	addr := serve(t, newFake())
	run(t, []string{addr}, "dn", "import", write(t, "switch,id,User ID\npbx1,3000,Desk_3000@pbx.example\n")).want(t, exitOK, "")
	export := run(t, []string{addr}, "dn", "export")
	if !strings.Contains(export.out, ",dialled_as,user_id\n") || !strings.Contains(export.out, ",Desk_3000@pbx.example\n") {
		t.Errorf("export:\n%s", export.out)
	}
	if r := run(t, []string{addr}, "dn", "import", write(t, export.out)); !strings.Contains(r.out, "5 unchanged") {
		t.Error(r.out)
	}
}

func TestExportToAFile(t *testing.T) {
	f := newFake()
	f.pageSize = 1
	addr := serve(t, f)
	file := write(t, "what was there")
	r := run(t, []string{addr}, "dn", "export", file)
	r.want(t, exitOK, "")
	want, err := os.ReadFile("testdata/dn-export.csv")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != string(want) || r.out != file+": 4 devices\n" {
		t.Errorf("%v %s\n%s", err, r.out, got)
	}
	if f.times("Devices") != 5 {
		t.Errorf("%d requests, want one for each of 5 devices", f.times("Devices"))
	}

	// What fails leaves the file as it was, and no other behind.
	f.fail["Devices"] = connect.NewError(connect.CodeInternal, nil)
	run(t, []string{addr}, "dn", "export", file).want(t, exitFailed, "export to "+file)
	if got, err := os.ReadFile(file); err != nil || string(got) != string(want) {
		t.Errorf("the file changed: %v\n%s", err, got)
	}
	if left, _ := os.ReadDir(filepath.Dir(file)); len(left) != 1 {
		t.Errorf("left behind: %v", left)
	}
}

func TestDryRunChangesNothing(t *testing.T) {
	f := newFake()
	addr := serve(t, f)
	before := run(t, []string{addr}, "dn", "export")
	run(t, []string{addr}, "dn", "import", "--dry-run", "testdata/dns.csv").want(t, exitOK, "")
	run(t, []string{addr}, "dn", "delete", "--dry-run", "2002").want(t, exitOK, "")
	if after := run(t, []string{addr}, "dn", "export"); after.out != before.out {
		t.Errorf("changed:\n%s", after.out)
	}
}

func TestAWrongFileChangesNothing(t *testing.T) {
	f := newFake()
	file := write(t, "id,service_from\n2003,\n,phone\n")
	r := run(t, []string{serve(t, f)}, "dn", "import", "--switch", "pbx1", file)
	r.want(t, exitFailed, file+":3:1: the id is empty\n"+file+":3:2: service_from is")
	if !strings.Contains(r.err, "linkctl: 2 errors in "+file+": nothing was changed") || r.out != "" || f.times("PutDevices") != 0 {
		t.Errorf("%+v", r)
	}
	run(t, []string{serve(t, f)}, "dn", "import", "none.csv").want(t, exitFailed, "import: open none.csv: no such file")
}

// What the cluster refuses is found before the first row is stored.
func TestARefusedRowChangesNothing(t *testing.T) {
	f := newFake()
	file := write(t, "id,kind\n"+strings.ReplaceAll(strings.TrimPrefix(rowsOf(250), "id\n"), "\n", ",station\n")+"2004,trunk\n")
	r := run(t, []string{serve(t, f)}, "dn", "import", "--switch", "pbx1", file)
	r.want(t, exitFailed, "1 row refused: nothing was changed")
	want := file + ":252  2004  pbx1    refused  this switch has no trunks\n251 rows: 0 created, 0 changed, 0 unchanged, 1 refused\n"
	if !strings.HasSuffix(r.out, want) || len(f.puts) != 0 || f.devices["pbx1/10000"] != nil {
		t.Errorf("%d requests that change something; %s, want at its end\n%s", len(f.puts), r.out, want)
	}
}

func rowsOf(n int) string {
	var b strings.Builder
	b.WriteString("id\n")
	for i := range n {
		fmt.Fprintf(&b, "%d\n", 10000+i)
	}
	return b.String()
}

// All rows of a switch go in one request: the node stores all of them or none.
func TestManyRows(t *testing.T) {
	f := newFake()
	r := run(t, []string{serve(t, f)}, "dn", "import", "--switch", "pbx1", write(t, rowsOf(450)))
	r.want(t, exitOK, "")
	if len(f.puts) != 1 || r.out != "450 rows: 450 created, 0 changed, 0 unchanged, 0 refused\n" {
		t.Errorf("%d requests, %s", len(f.puts), r.out)
	}
}

func TestSwitchesAreSentOneAfterTheOther(t *testing.T) {
	f := newFake()
	r := run(t, []string{serve(t, f)}, "dn", "import", write(t, "id,switch\n1,b\n1,a\n2,b\n2,a\n"))
	r.want(t, exitOK, "")
	var got []string
	for _, q := range f.puts {
		for _, d := range q.Devices {
			got = append(got, q.Switch+"/"+d.Id)
		}
	}
	if want := "a/1 a/2 b/1 b/2"; strings.Join(got, " ") != want || len(f.puts) != 2 {
		t.Errorf("%v in %d requests, want %s in 2", got, len(f.puts), want)
	}
}

const twoSwitches = "id,switch\n1,a\n2,a\n1,b\n"

func TestImportInterrupted(t *testing.T) {
	f := newFake()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	second := &breaksAfter{fake: f, n: 1, then: func(ctx context.Context) error {
		cancel()
		<-ctx.Done()
		return ctx.Err()
	}}
	r := runWith(t, ctx, twoSwitches, []string{serve(t, second)}, "dn", "import", "-")
	r.want(t, exitInterrupted, "linkctl: interrupted: 2 of 3 rows were imported; run it again for the rest")
}

// What was done before a failure is told.
func TestImportBreaksOff(t *testing.T) {
	f := newFake()
	second := &breaksAfter{fake: f, n: 1}
	r := run(t, []string{serve(t, second)}, "--json", "dn", "import", write(t, twoSwitches))
	r.want(t, exitFailed, "2 of 3 rows were imported; run it again for the rest: store devices: failed")
	var got struct {
		Rows, Created int
		Error         string
	}
	if err := json.Unmarshal([]byte(r.out), &got); err != nil || got.Rows != 3 || got.Created != 2 || got.Error == "" {
		t.Errorf("%v %+v", err, got)
	}
}

func TestOnlyTheFirstErrorsArePrinted(t *testing.T) {
	r := run(t, []string{loopback.Address(t)}, "dn", "import", write(t, "id,service_from\n"+strings.Repeat(",x\n", 30)))
	r.want(t, exitFailed, "and 40 more\nlinkctl: 60 errors in")
	if n := strings.Count(r.err, "\n"); n != shownErrors+2 {
		t.Errorf("%d lines", n)
	}
}

func TestImportReportsClearedFields(t *testing.T) {
	addr, file := serve(t, newFake()), write(t, "id\n1800\n")
	for _, tc := range []struct{ dry, verb string }{{"true", "would clear"}, {"false", "cleared"}} {
		r := run(t, []string{addr}, "dn", "import", "--switch", "pbx1", "--dry-run="+tc.dry, file)
		for _, field := range []string{"kind", "site", "default_route"} {
			if want := tc.verb + " " + field + " of 1 DN: 1800\n"; !strings.Contains(r.out, want) {
				t.Errorf("%q is missing in\n%s%s", want, r.out, r.err)
			}
		}
	}
}

func TestForeignColumns(t *testing.T) {
	f := newFake()
	file := write(t, "id;Durchwahl;\"Nr, extern\";kind;stie;sites\n7;3001;+4930111;phone;;x\n")
	r := run(t, []string{serve(t, f)}, "dn", "import", "--switch", "pbx1", "--column", "id=durchwahl", "--column", "aliases=Nr, extern", "--column", "kind=", file)
	r.want(t, exitOK, "did you mean site?\n"+file+": 3 columns ignored: id, kind, sites;")
	if d := f.devices["pbx1/3001"]; d == nil || dnfile.Cell(d, "aliases") != "+4930111" {
		t.Errorf("stored %v", d)
	}
}

func TestDryRunNeverReportsAnImport(t *testing.T) {
	r := run(t, []string{serve(t, newFake())}, "dn", "import", "--dry-run", write(t, "switch,id\npbx1,1\nunknown,2\n"))
	r.want(t, exitFailed, "1 row refused: nothing was changed")
	if !strings.Contains(r.out, `dns.csv:3  2   unknown  refused  switch "unknown" is not configured`) {
		t.Error(r.out)
	}
	run(t, []string{loopback.Address(t)}, "dn", "import", "--dry-run", write(t, twoSwitches)).want(t, exitUnreachable, "linkctl: nothing was changed: ")
}

func TestBadFilesAreNotBlamedOnTheNetwork(t *testing.T) {
	addr := serve(t, newFake())
	run(t, []string{addr}, "apply", "--dry-run", write(t, "# B\xfcro\r\n")).want(t, exitOK, "")
	run(t, []string{addr}, "apply", "--dry-run", write(t, "PK\x03\x04\x14\x00\xff")).want(t, exitFailed, "dns.csv: line 1: a NUL byte shows a workbook")
	run(t, []string{addr}, "apply", "--dry-run", write(t, "# B\xfcro\nsite = \"B\xfcro\"\n")).want(t, exitFailed, "dns.csv: line 2: the text is not UTF-8")
	run(t, []string{addr}, "dn", "import", "--switch", "\xfc", write(t, "id\n1\n")).want(t, exitUsage, "not valid UTF-8")
}

func TestSpreadsheetExportImportsUnchanged(t *testing.T) {
	addr := serve(t, newFake())
	export := run(t, []string{addr}, "dn", "export", "--spreadsheet")
	if !strings.Contains(export.out, "\r\npbx1,'2001,station,'+493012342001|") {
		t.Error(export.out)
	}
	if r := run(t, []string{addr}, "dn", "import", write(t, export.out)); !strings.Contains(r.out, "4 unchanged") {
		t.Errorf("%+v", r)
	}
}

func TestImportPastTheLimitAsksNoNode(t *testing.T) {
	text := []byte("id\n# comments and empty rows do not count\n\n")
	for i := range api.MaxDevices {
		text = append(strconv.AppendInt(text, int64(i), 10), '\n')
	}
	if _, rows, _ := dnfile.Plan("dns.csv", text, dnfile.Options{}); rows != api.MaxDevices {
		t.Errorf("%d rows were counted", rows)
	}
	r := run(t, []string{loopback.Address(t)}, "dn", "import", "--dry-run", write(t, string(text)+"x\n"))
	r.want(t, exitFailed, "more than 500000 DNs")
}

func TestImportTooLargeToExportAsksNoNode(t *testing.T) {
	text := []byte("id,aliases\n")
	for i := range 250_000 {
		text = fmt.Appendf(text, "%d,+%040[1]d\n", i)
	}
	run(t, []string{loopback.Address(t)}, "dn", "import", "--dry-run", write(t, string(text))).want(t, exitFailed, "more than 16 MiB")
}
