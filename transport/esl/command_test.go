package esl

import (
	"errors"
	"strings"
	"testing"
)

// syntax has the texts that mean something to the server in a command.
var syntax = []string{
	"1\n\napi status", "1\r", "1\x00", "${status}", "1,execute_on_answer=x", "1}", "1]", "1 inline", "1\t", "&park()", "1|2", "1:_:2",
	"sofia/gateway/x/1", "1'", `1"`, `1\n`, "1;x", "^^:1", "-both", "%0A",
}

func TestWordsRejectSyntax(t *testing.T) {
	for name, word := range map[string]func(string) Word{"Number": Number, "Name": Name, "ID": ID, "Digits": Digits} {
		for _, text := range append(syntax, "", strings.Repeat("1", 256)) {
			var v Variables
			v.Set("x", word(text))
			for _, c := range []Command{API("echo %s", word(text)), Background(word(text), "echo"), Execute(ID("a"), "log", v.Word())} {
				if !errors.Is(c.Err(), ErrUnsafe) {
					t.Errorf("%s(%q) gives the command %q", name, text, c)
				}
			}
		}
	}
	for _, c := range []Command{{}, API("echo %s"), API("echo %s", Word{}), API("echo %s", Name("reload.MOD_event_socket"))} {
		if c.Err() == nil {
			t.Errorf("%q can be sent", c)
		}
	}
}

func TestDataIsEncodedAndReturnsUnchanged(t *testing.T) {
	for _, text := range append(syntax, "reload mod_event_socket", "Zoë \xff", "100%41", "_undef_") {
		w := Data(text)
		if API("echo %s", w).Err() != nil || strings.Trim(strings.ToLower(w.text), "abcdefghijklmnopqrstuvwxyz0123456789.+-%") != "" || w.text[0] == '-' {
			t.Errorf("%q is sent as %q", text, w.text)
		}
		if got := NewHeaders("v").Parse([]byte("v: " + w.text))["v"]; got != text {
			t.Errorf("%q returns as %q", text, got)
		}
	}
}

func TestVariablesSeparateValuesWithCommas(t *testing.T) {
	var v Variables
	v.Set("a", Number("1"))
	v.Set("empty", Data(""))
	v.Copy("unsafe", "x}${status}")
	v.Set("b", Data("x,y"))
	if got := v.Word(); got != (Word{"{a=1,b=x%2Cy}", true}) {
		t.Errorf("got %v", got)
	}
	if v.Copy("toll_allow", "local,domestic"); v.Word() != (Word{"{^^;a=1;b=x%2Cy;toll_allow=local,domestic}", true}) {
		t.Errorf("got %v", v.Word())
	}
}

func TestLiteralIsDecodedOnce(t *testing.T) {
	got := Literal(Phrase(`'a|${b}~\%s'`, Data("$")))
	if want := (Word{"${url_decode(%27a%7C%24{b}%7E%5C%2524%27)}", true}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	if Literal(Number("x")).Valid() {
		t.Error("an invalid word has a valid literal")
	}
}

func TestContact(t *testing.T) {
	for dialString, want := range map[string]string{
		"{call_timeout=20,x=${a}}[leg_timeout=5]user/101@acme.test": "101 acme.test",
		"user/1000":                         "1000 ",
		"loopback/101/acme.test":            "101 acme.test",
		"sofia/internal/101%acme.test":      "101 acme.test",
		"${sofia_contact(*/101@acme.test)}": "101 acme.test",
		"sofia/gateway/carrier/5559001":     " ",
	} {
		if user, domain := Contact(dialString); user+" "+domain != want {
			t.Errorf("%s: %q in %q", dialString, user, domain)
		}
	}
}

func TestUnroutableOnlyIfCertain(t *testing.T) {
	const phones = `<extension><condition field="destination_number" expression="^(1\d\d)$"><action application="bridge"/></condition></extension>`
	for more, want := range map[string]bool{
		``: true,
		`<extension continue="true"><condition><action application="set"/></condition></extension>`:                                                      true,
		`<extension><condition field="destination_number" expression=".*"><action application="respond"/></condition></extension>`:                       true,
		`<extension><condition field="destination_number" expression="^5"/><condition><action application="bridge"/></condition></extension>`:            true,
		`<extension><condition field="destination_number" expression="^4"/><condition><action application="bridge"/></condition></extension>`:            false,
		`<extension><condition field="${user_exists}" expression="true"><action application="bridge"/></condition></extension>`:                          false,
		`<extension><condition field="destination_number" expression="^(?!1)"><action application="bridge"/></condition></extension>`:                    false,
		`<extension><condition field="destination_number" expression="^5"><anti-action application="transfer"/></condition></extension>`:                 false,
		`<extension><condition field="destination_number" expression="^5" break="never"/><condition><action application="lua"/></condition></extension>`: false,
		`<broken`: false,
	} {
		context := `<context name="a">` + phones + more + `</context>`
		if Unroutable(context, "444") != want || Unroutable(context, "101") {
			t.Errorf("with %s, 444 is unroutable: %t", more, !want)
		}
	}
	if Unroutable("can't find anything\n", "444") {
		t.Error("a context that cannot be read rejects a number")
	}
}
