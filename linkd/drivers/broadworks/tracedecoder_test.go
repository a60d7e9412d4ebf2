package broadworks

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/internal/trace"
)

var ownUsers = trace.Mask{Own: func(id string) string {
	user, _, _ := strings.Cut(id, "@")
	return map[string]string{"agent100": user, "queue1": user}[user]
}}

// In every sample numbers outside and people's names are hidden.
func TestSaidHides(t *testing.T) {
	files, err := filepath.Glob("../../../transport/xsi/testdata/samples/*.xml")
	if err != nil || len(files) < 60 {
		t.Fatalf("%d samples, %v", len(files), err)
	}
	writtenBySomebody := regexp.MustCompile(`<(?:xsi:)?(?:name|acdName|routePointName|digits|clientSessionInfo)>([^<]+)<`)
	told := 0
	for _, file := range files {
		doc, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		secrets := []string{"+1555", "5550100"}
		for _, m := range writtenBySomebody.FindAllSubmatch(doc, -1) {
			secrets = append(secrets, string(m[1]))
		}
		m := traceDecoder.Read(append([]byte("\n"), doc...))
		shown := fmt.Sprint(m.Line(ownUsers))
		for _, f := range m.Fields {
			shown += "\n" + ownUsers.Show(f)
		}
		told += strings.Count(shown, "•••")
		for _, s := range secrets {
			if strings.Contains(shown, s) {
				t.Errorf("%s shows %s: %s", filepath.Base(file), s, shown)
			}
		}
		if m.Name == "" || m.Name == "unreadable" || m.Name == "Event" {
			t.Errorf("%s is a %q", filepath.Base(file), m.Name)
		}
	}
	if told < 50 {
		t.Errorf("%d numbers were hidden only", told)
	}
}

func TestSaidInOneLine(t *testing.T) {
	const user = "/com.broadsoft.xsi-actions/v2.0/user/agent100%40pbx.example/"
	event, err := os.ReadFile("../../../transport/xsi/testdata/samples/ev-CallReceivedEvent-acd.xml")
	if err != nil {
		t.Fatal(err)
	}
	refused, err := os.ReadFile("../../../transport/xsi/testdata/samples/resp-errorinfo.xml")
	if err != nil {
		t.Fatal(err)
	}
	for message, want := range map[string]string{
		"\n" + string(event): "CallReceivedEvent 901:1 agent100 as Terminator, state Alerting, with •••77, queue •••00, calling •••77",
		"PUT " + user + "calls/callhalf-1:0/BlindTransfer?address=tel%3A%2B15550100777\n": "PUT BlindTransfer  agent100 to •••77",
		"PUT " + user + "calls/callhalf-1:0/TransmitDTMF?playdtmf=4711%23\n":              "PUT TransmitDTMF  agent100 digits (5 digits)",
		"POST " + user + "calls/new?address=200\n":                                        "POST new  agent100 to •••",
		"404 PUT " + user + "calls/callhalf-1:0/Hold\n" + string(refused):                 "404 PUT Hold  agent100 error 110842",
		"PUT /com.broadsoft.xsi-events/v2.0/channel/c1/heartbeat\n":                       "PUT heartbeat",
		"DELETE /com.broadsoft.xsi-events/v2.0/subscription/s1\n":                         "DELETE subscription",
		"nonsense\n": "nonsense",
	} {
		m := traceDecoder.Read([]byte(message))
		l := m.Line(ownUsers)
		if got := strings.TrimSpace(m.Name + " " + l.Call + " " + l.Device + " " + l.Text); got != want {
			t.Errorf("%.80q: %s, want %s", message, got, want)
		}
	}
}

func TestKeepsExchanges(t *testing.T) {
	ring := trace.New(1 << 20)
	o := &Options{Trace: ring.Link(traceDecoder, "pbx", "l")}
	o.traceMessage(true, "PUT /x", []byte("<a/>"))
	o.traceMessage(false, "", []byte("<b/>"))
	var got []string
	ring.After(trace.Place{}, time.Time{}, func(r trace.Record) bool {
		got = append(got, fmt.Sprintf("%t %s", r.Said, r.Octets))
		return true
	})
	if fmt.Sprintf("%q", got) != `["true PUT /x\n<a/>" "false \n<b/>"]` {
		t.Errorf("kept %q", got)
	}
}
