package syslog

import (
	"strings"
	"testing"
	"time"
)

func at(t *testing.T, text string) time.Time {
	t.Helper()
	when, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		t.Fatal(err)
	}
	return when
}

// The examples of RFC 5424, 6.5. The third has no BOM here, as its text needs none.
func TestExamplesOfTheRFC(t *testing.T) {
	example := []Element{{"exampleSDID@32473", []string{"iut", "3", "eventSource", "Application", "eventID", "1011"}}}
	for want, m := range map[string]Message{
		"<34>1 2003-10-11T22:14:15.003Z mymachine.example.com su - ID47 - 'su root' failed for lonvick on /dev/pts/8": {
			Facility: 4, Severity: 2, Time: at(t, "2003-10-11T22:14:15.003Z"), Host: "mymachine.example.com", App: "su", ID: "ID47",
			Text: "'su root' failed for lonvick on /dev/pts/8",
		},
		"<165>1 2003-08-24T05:14:15.000003-07:00 192.0.2.1 myproc 8710 - - %% It's time to make the do-nuts.": {
			Facility: 20, Severity: Notice, Time: at(t, "2003-08-24T05:14:15.000003-07:00"), Host: "192.0.2.1", App: "myproc", Proc: "8710",
			Text: "%% It's time to make the do-nuts.",
		},
		`<165>1 2003-10-11T22:14:15.003Z mymachine.example.com evntslog - ID47 [exampleSDID@32473 iut="3" eventSource="Application" eventID="1011"] An application event log entry...`: {
			Facility: 20, Severity: Notice, Time: at(t, "2003-10-11T22:14:15.003Z"), Host: "mymachine.example.com", App: "evntslog", ID: "ID47",
			Data: example, Text: "An application event log entry...",
		},
		`<165>1 2003-10-11T22:14:15.003Z mymachine.example.com evntslog - ID47 [exampleSDID@32473 iut="3" eventSource="Application" eventID="1011"][examplePriority@32473 class="high"]`: {
			Facility: 20, Severity: Notice, Time: at(t, "2003-10-11T22:14:15.003Z"), Host: "mymachine.example.com", App: "evntslog", ID: "ID47",
			Data: append(example[:1:1], Element{"examplePriority@32473", []string{"class", "high"}}),
		},
	} {
		if got := m.String(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// What comes from a switch or a host can't break a message out of its form.
func TestWhatMustBeEscaped(t *testing.T) {
	m := Message{
		Time: at(t, "2026-01-02T03:04:05Z"), Host: "höst name", App: strings.Repeat("a", 99), ID: strings.Repeat("i", 99),
		Data: []Element{{"alarm", []string{"resource", "a]b\"c\\d\ne\xff"}}}, Text: "Gerät\r\n<1>1 forged",
	}
	const want = "<0>1 2026-01-02T03:04:05Z hstname aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa - iiiiiiiiiiiiiiiiiiiiiiiiiiiiiiii " +
		`[alarm resource="a\]b\"c\\d e?"] ` + "\xef\xbb\xbfGerät  <1>1 forged"
	if got := m.String(); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
