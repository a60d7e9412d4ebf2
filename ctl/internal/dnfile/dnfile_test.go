package dnfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"
	"pgregory.net/rapid"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

func parseCSV(file string) ([]Row, error) {
	text, err := textfile.Decode([]byte(file))
	if err != nil {
		return nil, fmt.Errorf("f.csv: %w", err)
	}
	rows, _, err := Read("f.csv", text, Options{Switch: "sw"})
	return rows, err
}

func TestReadDNs(t *testing.T) {
	station := func(id string) *apipb.DeviceInfo {
		return &apipb.DeviceInfo{Switch: "pbx1", Id: id, Kind: "station", Provisioned: true}
	}
	for name, tc := range map[string]struct {
		file string
		want []*apipb.DeviceInfo
	}{
		"only ids":           {"id\n1\n2\n", []*apipb.DeviceInfo{{Switch: "sw", Id: "1", Provisioned: true}, {Switch: "sw", Id: "2", Provisioned: true}}},
		"any order":          {"kind,id,switch\nstation,1,pbx1\n", []*apipb.DeviceInfo{station("1")}},
		"carriage returns":   {"id,switch,kind\r\n1,pbx1,station\r\n", []*apipb.DeviceInfo{station("1")}},
		"byte order mark":    {"\uFEFFid,switch,kind\n1,pbx1,station\n", []*apipb.DeviceInfo{station("1")}},
		"no last line break": {"id,switch,kind\n1,pbx1,station", []*apipb.DeviceInfo{station("1")}},
		"empty lines":        {"id,switch,kind\n\n1,pbx1,station\n\n", []*apipb.DeviceInfo{station("1")}},
		"quotes":             {"id,switch,kind\n\"1\",\"pbx1\",\"station\"\n", []*apipb.DeviceInfo{station("1")}},
		"blanks in names":    {"id, switch ,kind\n1,pbx1,station\n", []*apipb.DeviceInfo{station("1")}},
		"one DN on two":      {"id,switch,kind\n1,pbx1,station\n1,,\n", []*apipb.DeviceInfo{station("1"), {Switch: "sw", Id: "1", Provisioned: true}}},
		"lists": {"id,aliases,owner_clients\n1,+49|sip:1@x;user=phone,\"a\\|b|c\\\\|d, e\"\n", []*apipb.DeviceInfo{
			{Switch: "sw", Id: "1", Provisioned: true, Aliases: []string{"+49", "sip:1@x;user=phone"}, OwnerClients: []string{"a|b", `c\`, "d, e"}}}},
		"header case":                      {"ID,Switch,KIND\n1,pbx1,Station\n", []*apipb.DeviceInfo{station("1")}},
		"title rows":                       {"Extension,,\n\"My \"list,,\n,,\nid,switch,kind\n1,pbx1,station\n", []*apipb.DeviceInfo{station("1")}},
		"empty rows":                       {",id,,switch,kind,\n,,,,,\n,1,,pbx1,station,\n , \n", []*apipb.DeviceInfo{station("1")}},
		"semicolons":                       {"\"id\";\"switch\";\"kind\"\n\"1\";\"pbx1\";\"station\"\n", []*apipb.DeviceInfo{station("1")}},
		"tabs":                             {"id\tsite\tswitch\tkind\n1\t\tpbx1\tstation\n", []*apipb.DeviceInfo{station("1")}},
		"separator line":                   {"sep=:\nid:switch:kind\n1:pbx1:station\n", []*apipb.DeviceInfo{station("1")}},
		"typed by hand":                    {"id, switch, kind, site\n# desks\n1 , \"pbx1\", station\n", []*apipb.DeviceInfo{station("1")}},
		"foreign columns":                  {"Extension,name,id,switch,kind\n1,\"a\nb\",1,pbx1,station\n", []*apipb.DeviceInfo{station("1")}},
		"code fence":                       {"```csv\nid,switch,kind\n1,pbx1,station\n```\n", []*apipb.DeviceInfo{station("1")}},
		"header again":                     {"id,switch,kind\n1,pbx1,station\nid,switch,kind\n2,pbx1,station\n", []*apipb.DeviceInfo{station("1"), station("2")}},
		"unquoted formula":                 {"id,switch,kind\n=\"01\",pbx1,station\n2,pbx1,station\n", []*apipb.DeviceInfo{station("01"), station("2")}},
		"legacy code page in skipped text": {"B\xfcro\nid,switch,kind,Gr\xf6\xdfe\n# B\xfcro\n1,pbx1,station,gro\xdf\n", []*apipb.DeviceInfo{station("1")}},
		"nothing":                          {"id\n", nil},
	} {
		rows, err := parseCSV(tc.file)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		var got []*apipb.DeviceInfo
		for _, r := range rows {
			got = append(got, r.Device)
		}
		if diff := cmp.Diff(tc.want, got, protocmp.Transform()); diff != "" && len(tc.want)+len(got) > 0 {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// Every error says where it is: file:line:column.
func TestWrongFiles(t *testing.T) {
	for name, tc := range map[string]struct{ file, want string }{
		"empty":               {"", "f.csv:1:1: the file is empty: its first line must name the columns: switch, id, kind,"},
		"column twice":        {"id,ID\n", "f.csv:1:4: the column id appears twice"},
		"no id":               {"switch,kind\n", `f.csv:1:1: the column id is missing; the first line is "switch,kind": add a header row, or name the column that has the DNs with --column id=`},
		"two ids":             {"id,extension\n7,2001\n", `f.csv:2:1: the columns "id" and "extension" differ`},
		"empty id":            {"kind,id\nstation,\n", "f.csv:2:9: the id is empty"},
		"too many columns":    {"id,kind\n1,station,x\n", "f.csv:2:1: 3 columns, but the header has 2"},
		"service from":        {"id,service_from\n1,phone\n", `f.csv:2:3: service_from is "phone": write switch, register or client`},
		"DN twice":            {"id\n1\n2\n1\n", "f.csv:4:1: 1 is already in line 2"},
		"alias twice":         {"id,aliases\n1,x\n2,x\n", "f.csv:3:1: x is already in line 2"},
		"stray quote":         {"Title\nid,kind\n\n1,\n2,x\"\n", `f.csv:5:3: kind is "x\""`},
		"colour in a name":    {"id,display_name\n1,\x1b[32mAda\n", `f.csv:2:3: display_name: "\x1b[32mAda" contains a control character`},
		"unclosed quote":      {"id,name\n1,\"Ada\n2,Bob\n", `f.csv:2:1: a quoted cell in this row is not closed`},
		"line break inside":   {"id,site\n1,\"a\nb\"\n", "f.csv:2:3: site: the value contains a line break or another control character"},
		"bad escape":          {"id,aliases\n1,a\\b\n", `f.csv:2:3: aliases: a \ is allowed only before | or another \`},
		"Windows-1250":        {"id,display_name\n1,Ada\n2,\xa3ukasz\n", `f.csv:3:3: display_name: the text is not UTF-8: save the file as UTF-8 ("CSV UTF-8"`},
		"Windows-1251 header": {"\xcd\xee\xec\xe5\xf0\n1\n", `f.csv:1:1: no header was found, and the text is not UTF-8`},
		"legacy space, kind":  {"id,kind\xa0\n1,queue\n", `f.csv:1:4: the title "kind\xa0": the text is not UTF-8: save the file as UTF-8`},
		"legacy space inside": {"id,Display\xa0Name\n1,Ada\n", `f.csv:1:4: the title "Display\xa0Name": the text is not UTF-8`},
		"legacy space, id":    {"Title\nid\xa0,kind\n1,\n", `f.csv:2:1: the title "id\xa0": the text is not UTF-8`},
		"below a title":       {"sep=;\nTitle\n\nid;kind\n1.00E+03;\n", `f.csv:5:1: id: "1.00E+03" is a spreadsheet's scientific notation`},
	} {
		rows, err := parseCSV(tc.file)
		var wrong Errors
		if !errors.As(err, &wrong) || !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: err = %v, want %s", name, err, tc.want)
		}
		if rows != nil {
			t.Errorf("%s: rows came out of a wrong file", name)
		}
	}
}

func TestSpreadsheetDamage(t *testing.T) {
	for cell, want := range map[string]string{
		"1.001E+03": "1001", "1,001E+03": "1001", "1.00100e3": "1001", "4.93012342001E+11": "493012342001", "1001.0": "1001", "0042,00": "0042",
		`="0042"`: "0042", "'0042": "0042", "'0042'": "0042", "=+4930111": "+4930111", "\u00a00042\u200b": "0042", "'1.5": "1.5",
		"+4930111, +4930112": "+4930111|+4930112", "2001;2002": "2001|2002", "2001\n2002": "2001|2002", "1.001E+03 | 1002.0|": "1001|1002",
		"+49 30 1234": "+49 30 1234", "+49-30-1234": "+49-30-1234", "sip:1@x;user=phone": "sip:1@x;user=phone", "10.100.200.100": "10.100.200.100",
		"12E4": "12E4", "#31#": "#31#", "*97": "*97", "'s-x": "'s-x",
	} {
		if got, err := readCell("aliases", cell); err != nil || joinList(got) != want {
			t.Errorf("%q: %q, %v; want %s", cell, got, err, want)
		}
	}
	for cause, cells := range map[string][]string{
		"scientific":  {"4.93012E+11", "1.00E+03", "1E+03", "1.2345E+02", "1.234567890123456E+15", "1.5E-03", "1.0E+99999999999999999999"},
		"formula":     {"=1+1", "@SUM(A1)", "-1215", "+cmd|' /C calc'!A0", "+1+1", `="1"&"2"`},
		"error value": {"#NAME?", "#REF!", "#N/A", "#DIV/0!", "#####", "Err:502"},
		"thousands":   {"1,001", "1.001", "1.000", "1'001", "1 001", "1\u00a0001", "1,001.00"},
		"date":        {"01.02.2001", "1/2/01", "2001-01-02 00:00:00", "1-Feb", "Jan-01"},
		"fraction":    {"1001.5", "1001,5"},
		"total":       {"Total", "Total: 3"},
	} {
		for _, cell := range cells {
			if got, err := readCell("id", cell); err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%q: %q, %v; want an error about %s", cell, got, err, cause)
			}
		}
	}
}

func TestWriteCell(t *testing.T) {
	for value, want := range map[string][2]string{ // by default, and for a spreadsheet
		"0042": {"0042", "'0042"}, "+4930111": {"+4930111", "'+4930111"}, "sip:1@x": {"sip:1@x", "sip:1@x"},
		"=1+1": {"'=1+1", "'=1+1"}, "@x": {"'@x", "'@x"}, "+49-30-1234": {"'+49-30-1234", "'+49-30-1234"}, "1.001E+03": {"'1.001E+03", "'1.001E+03"},
		"\t=1": {`'"\t=1"`, `'"\t=1"`}, "a;=1": {`'"a\x3b=1"`, `'"a\x3b=1"`},
	} {
		if got := [2]string{writeCell("id", []string{value}, false), writeCell("id", []string{value}, true)}; got != want {
			t.Errorf("%q: %q, want %q", value, got, want)
		}
	}
}

// Both forms of an export import unchanged and have no formula, whatever the values are.
func TestCSVRoundTrip(t *testing.T) {
	name := rapid.OneOf(rapid.StringMatching(`[aé0-9E|\\",;'+@:.=#(!\t\n\r -]{1,8}`), rapid.SampledFrom([]string{"id", "Total", "1.0", "1,001", "1-Feb", "# a", "#REF!", "1, 2"}))
	formula := regexp.MustCompile(`^([=@\t\r-]|\+[^|]*[^\d |][^|]*($|\|)|\+.*[!(])`)
	rapid.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		w, forSpreadsheet := csv.NewWriter(&file), rapid.Bool().Draw(t, "spreadsheet")
		names := rapid.SliceOfNDistinct(name, 1, 4, rapid.ID).Draw(t, "names")
		want := &apipb.DeviceInfo{
			Switch: name.Draw(t, "switch"), Id: names[0], Aliases: names[1:], Kind: rapid.SampledFrom(keywords["kind"]).Draw(t, "kind"), Site: name.Draw(t, "site"),
			DefaultRoute: name.Draw(t, "route"), OwnerClients: rapid.SliceOfN(name, 0, 3).Draw(t, "clients"), Provisioned: true,
			DisplayName: name.Draw(t, "display name"),
		}
		cells := ExportRow(want, columns, forSpreadsheet)
		if i := slices.IndexFunc(cells, formula.MatchString); i >= 0 {
			t.Fatalf("%q is a formula", cells[i])
		}
		if err := w.WriteAll([][]string{columns, cells}); err != nil {
			t.Fatal(err)
		}
		rows, err := parseCSV(file.String())
		if err != nil || len(rows) != 1 {
			t.Fatalf("%d rows, %v in\n%s", len(rows), err, &file)
		}
		if diff := cmp.Diff(want, rows[0].Device, protocmp.Transform()); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
	})
}

func TestDisplayNameIsImportedAsText(t *testing.T) {
	for cell, want := range map[string]string{
		`"Lovelace, Ada"`: "Lovelace, Ada", "\"Front\ndesk\"": "Front desk", "- vacant -": "- vacant -", "=1+1": "=1+1", "'@home": "@home", "1.0": "1.0", `a|b\c`: `a|b\c`,
	} {
		rows, err := parseCSV("Extension,Display Name\n1," + cell + "\n")
		if err != nil || rows[0].Device.DisplayName != want {
			t.Errorf("%s: got %v, %v; want %q", cell, rows, err, want)
		}
	}
}

func FuzzReadDNs(f *testing.F) {
	for _, s := range []string{"id\n1\n", "id,aliases\n1,a|b\n", "\uFEFFid;kind\n", "id\n\"", "id,id\n", "\n\n", "id\r1", `id,aliases` + "\n" + `1,\`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		rows, err := parseCSV(s)
		if err != nil {
			if len(rows) > 0 || !strings.HasPrefix(err.Error(), "f.csv:") {
				t.Fatalf("%d rows and %v", len(rows), err)
			}
			return
		}
		for _, r := range rows {
			if r.Device.Id == "" || r.Device.Switch == "" || r.Line < 2 {
				t.Fatalf("a row that can't be: %+v", r)
			}
		}
	})
}

func TestPlanListsIDsBySwitch(t *testing.T) {
	planned, _, _ := Plan("dns.csv", []byte("switch;ext\na;'01\n;2\nswitch;ext\na;3.0\n"), Options{Switch: "b"})
	var got string
	for _, p := range planned {
		got += fmt.Sprint(p.Switch, p.Ids)
	}
	if got != "a[01 3]b[2]" {
		t.Error(got)
	}
}
