package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/internal/phone"
)

// numberPairs returns spellings of one subscriber's number with various prefixes, and callers that are no number.
func numberPairs() (pairs [][2]string) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(items ...string) string { return items[r.IntN(len(items))] }
	for range 20_000 {
		country := fmt.Sprint(r.IntN(1000))[:1] + pick("", fmt.Sprint(r.IntN(10)), fmt.Sprintf("%02d", r.IntN(100)))
		area, subscriber := pick("", "2", "30", "212", "0212", "9876"), pick("5550101", "0550101", "555010", "55501012")
		spell := func() string {
			prefix := pick("", "", "tel:") + pick("", "", "+", "+", "0", "00", "011", "9", "8", "90", "900", "9011", "101033300")
			return prefix + pick(country, country, "", "1", "49") + pick("", "", "", "0", " (0)") + pick(area, area, area, "") + pick("", "", "-") + subscriber
		}
		pairs = append(pairs, [2]string{spell(), spell()})
	}
	others := []string{
		"", "+", "0", "0000000000", "1001", "+1001", "tel:1001", "10 01", "10(0)01", "91001", "anonymous", "trunk-1", "trunk1", "*975550101", "5550101", "tel:5550101;ext=1",
		"sip:5550101@example.com", "sip:Anonymous@anonymous.invalid", "unknown@10.0.0.1", "５５５０１０１",
	}
	for _, a := range others {
		for _, b := range others {
			pairs = append(pairs, [2]string{a, b})
		}
	}
	return pairs
}

func numbersCompareAsInTheCluster(t *testing.T, db *postgres) {
	wantArchived(t, db, report.ArchivePage{}, "0 new calls")
	var rows strings.Builder
	for _, p := range numberPairs() {
		fmt.Fprintf(&rows, "%s\t%s\t%t\t%t\n", p[0], p[1], phone.Same(p[0], p[1]), phone.Identifies(p[0]))
	}
	file := filepath.Join(db.dir, "pairs")
	if err := os.WriteFile(file, []byte(rows.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	db.query(`CREATE TABLE holdline.pairs (a text, b text, same boolean, identifies boolean); COPY holdline.pairs FROM '` + file + `'`)
	db.want(`SELECT avg(same::int) BETWEEN 0.1 AND 0.9 FROM holdline.pairs`, "t")
	db.want(`SELECT * FROM holdline.pairs WHERE holdline.same_number(a, b) IS DISTINCT FROM same OR holdline.identifies(a) <> identifies`)
}

func erasureFindsWhatTheClusterErases(t *testing.T, db *postgres) {
	note := func(text string) map[string]string { return map[string]string{"note": text} }
	page := report.ArchivePage{Calls: []*appevent.Call{
		0:  {Called: "912125550101"},
		1:  {Parties: []appevent.Party{{Device: "2125550101"}}},
		2:  {CallingName: "via +12125550101"},
		3:  {Data: note(" (212) 555-0101\n")},
		4:  {Data: note("first line\x012125550101")},
		5:  {UserData: []byte("\x00\xff2125550101\x80")},
		6:  {ConsultedFrom: "0", Data: note("inherited")},
		7:  {ConsultedFrom: "6", UserData: []byte("inherited")},
		8:  {ConsultedFrom: "0"},
		9:  {Calling: "+442125550101", Called: "913125550101", Data: note("order 5550101")},
		10: {Parties: []appevent.Party{{Device: "1001", DisplayName: "Hotline 2125550101"}}},
		11: {Direction: "inbound", Outcome: "abandoned", Calling: "anonymous"},
		12: {Direction: "inbound", Outcome: "answered", Calling: "anonymous", AnsweredBy: "1001"},
	}}
	for i, c := range page.Calls {
		c.ID, c.Began = fmt.Sprint(i), appevent.Time(int64(i+1))
	}
	wantArchived(t, db, page, "13 new calls")
	db.want(`SELECT string_agg(id::text, ' ' ORDER BY id) FROM holdline.calls_with('+1 212 555 0101')`, "0 1 2 3 4 5 6 7")
	db.want(`SELECT count(*) FROM holdline.calls_with('')`, "0")
	db.want(`SELECT id, called_back FROM holdline.missed_calls`, "11|")
}
