package relay

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/transport/csta"
)

// tokens lists a document's elements, attributes and text as encoding/xml reads them.
func tokens(t *testing.T, doc []byte) (all []string) {
	t.Helper()
	for d := xml.NewDecoder(bytes.NewReader(doc)); ; {
		token, err := d.Token()
		if err == io.EOF {
			return all
		} else if err != nil {
			t.Fatalf("%v in %s", err, doc)
		}
		if text, ok := token.(xml.CharData); !ok {
			all = append(all, fmt.Sprint(token))
		} else if last := &all[len(all)-1]; strings.HasPrefix(*last, "text ") {
			*last += string(text)
		} else if len(text) > 0 {
			all = append(all, "text "+string(text))
		}
	}
}

func pass(t *testing.T, doc string, secrecy Secrecy, v Values) (Message, []byte) {
	t.Helper()
	m, err := new(Cutter).Cut([]byte(doc), secrecy)
	if err != nil {
		t.Fatalf("%v in %s", err, doc)
	}
	if v.Secrets == nil {
		v.Secrets = m.Secrets
	}
	frame, err := AppendFrame(nil, 1, "", m.Text, &v)
	if err != nil {
		t.Fatal(err)
	}
	return m, frame[csta.HeaderLen:]
}

// random writes elements that are standard, unknown or a vendor's.
func random(rnd *rand.Rand, depth int) (doc string) {
	pick := func(from ...string) string { return from[rnd.IntN(len(from))] }
	for range rnd.IntN(4) {
		name := pick(tags[2+rnd.IntN(len(tags)-2)], "unknown", "v:own", "größe", pick(SecretElements...))
		doc += "<" + name + pick("", "", ` a="1"`, ` v:b='"&lt;'`, ` c="é" d=""`, ` xmlns="urn:other"`)
		switch rnd.IntN(4) {
		case 0:
			doc += "/>"
			continue
		case 1:
			doc += ">" + pick("", "1", " a b ", "&amp;&#x41;", "<![CDATA[<&]]>", "Zoë ☎ 𝄞")
		default:
			if doc += ">"; depth > 0 {
				doc += random(rnd, depth-1)
			}
		}
		doc += "</" + name + ">"
	}
	return doc
}

func TestUnknownContentArrives(t *testing.T) {
	rnd := rand.New(rand.NewPCG(30, 1))
	names := []string{"DeliveredEvent", "AgentNotReadyEvent", "PlayEvent", "VendorEvent", "CSTAErrorCode", "RouteRequest", "RouteSelect", "SnapshotDeviceData", "SendData"}
	for _, service := range slices.Sorted(maps.Keys(services)) {
		names = append(names, service, service+"Response")
	}
	for _, name := range slices.Repeat(names, 5) {
		before, after := random(rnd, 3), random(rnd, 3)
		doc := func(e csta.Edition, monitor, call string) string {
			return fmt.Sprintf(`<%s xmlns="%s" xmlns:v="urn:v" v:root="1"><monitorCrossRefID>%s</monitorCrossRefID>%s<x><callID>%s</callID></x>%s`+
				`<privateData><callID>s1</callID></privateData></%[1]s>`, name, e.Namespace(), monitor, before, call, after)
		}
		m, got := pass(t, doc(csta.Ed3, "m9", "s1"), CutSecrets, Values{Edition: csta.Ed6, Monitor: "4", IDs: []uint64{77}})
		if d := cmp.Diff(tokens(t, []byte(doc(csta.Ed6, "4", "77"))), tokens(t, got)); d != "" || m.Name != name || m.Monitor != "m9" || !slices.Equal(m.Calls, []string{"s1"}) {
			t.Fatalf("%s, monitor %s, calls %v (-want +got):\n%s", m.Name, m.Monitor, m.Calls, d)
		}
	}
}

func TestSecretsStayOutOfTheTemplate(t *testing.T) {
	for _, name := range append([]string{"dialingSequence"}, SecretElements...) {
		doc := fmt.Sprintf(`<E xmlns="urn:x"><a><%s>4711</%[1]s></a></E>`, name)
		m, got := pass(t, doc, CutDialled, Values{})
		if bytes.Contains(m.Text, []byte("4711")) || string(got) != doc {
			t.Errorf("template %q gives %s", m.Text, got)
		}
		if _, got := pass(t, doc, CutDialled, Values{Secrets: []byte{}}); string(got) != strings.Replace(doc, "4711", "", 1) {
			t.Errorf("without the secret: %s", got)
		}
	}
}

func TestRoutingIdentifiersAndHandles(t *testing.T) {
	const children = `<crossRefIdentifier>%s</crossRefIdentifier><routeRegisterReqID>%s</routeRegisterReqID><replyTimeout>%s</replyTimeout>`
	_, got := pass(t, `<RouteRequest xmlns="urn:x">`+fmt.Sprintf(children, "a", "b", "9")+`</RouteRequest>`, CutSecrets, Values{Route: "1", Registration: "2", Timeout: "3"})
	if !bytes.Contains(got, fmt.Appendf(nil, children, "1", "2", "3")) {
		t.Errorf("got %s", got)
	}
	m, _ := pass(t, `<Data xmlns="urn:x"><serviceCrossRefID>7</serviceCrossRefID><lastSegment>true</lastSegment></Data>`, CutSecrets, Values{})
	if !slices.Equal(m.Handles, []string{"serviceCrossRefID=7"}) || !m.Last {
		t.Errorf("handles %v, last %t", m.Handles, m.Last)
	}
}

func TestBadInput(t *testing.T) {
	for _, doc := range []string{"", "<a>", "<a></b>", "<a/><b/>", "text"} {
		if _, err := new(Cutter).Cut([]byte(doc), CutSecrets); err == nil {
			t.Errorf("%q was accepted", doc)
		}
	}
	for _, template := range []string{"\x01", "\x01\xff", "\x05\x00", "\x05", "\x0c"} {
		if _, err := AppendFrame(nil, 1, "", []byte(template), new(Values)); !errors.Is(err, ErrTemplate) {
			t.Errorf("template %q: %v", template, err)
		}
	}
	if _, err := AppendFrame(nil, 1, "", bytes.Repeat([]byte("a"), csta.MaxFrame), new(Values)); !errors.Is(err, ErrTooLong) {
		t.Errorf("a long message: %v", err)
	}
}

func TestInspect(t *testing.T) {
	for doc, want := range map[string]Request{
		`<GetDisplay><device>1</device></GetDisplay>`:                                                                  {Kind: Query, Standard: true, Subjects: []Subject{{Device: "1"}}},
		`<SetDisplay><device>1</device><device>2</device></SetDisplay>`:                                                {Kind: Control, Standard: true, Subjects: []Subject{{Device: "1"}, {Device: "2"}}},
		`<RecordMessage><callToBeRecorded><callID>5</callID><deviceID>1</deviceID></callToBeRecorded></RecordMessage>`: {Kind: Record, Standard: true, Subjects: []Subject{{"5", "1"}}},
		`<SingleStepConferenceCall><participationType>silent</participationType></SingleStepConferenceCall>`:           {Kind: Listen, Standard: true},
		`<MakeCall><callingDevice>1</callingDevice><calledDirectoryNumber>2</calledDirectoryNumber></MakeCall>`:        {Kind: Control, Standard: true, Subjects: []Subject{{Device: "1"}}},
		`<Unknown><participationType>silent</participationType></Unknown>`:                                             {Kind: Listen},
		`<Unknown><device>1</device></Unknown>`:                                                                        {},
	} {
		if d := cmp.Diff(want, Inspect([]byte(doc), csta.Ed4.Namespace())); d != "" {
			t.Errorf("%s (-want +got):\n%s", doc, d)
		}
	}
	if got := Inspect([]byte(`<GetDisplay><device>1</device></GetDisplay>`), "urn:vendor"); got.Standard || got.Kind != Control || got.Subjects != nil {
		t.Errorf("a vendor's service with a standard name: %+v", got)
	}
}

func FuzzCut(f *testing.F) {
	f.Add([]byte(`<E xmlns="urn:x" a='b'><callID>1</callID><password>x<y/></password><![CDATA[z]]></E>`))
	f.Fuzz(func(t *testing.T, doc []byte) {
		m, err := new(Cutter).Cut(doc, CutDialled)
		if err != nil {
			return
		}
		if _, err := AppendFrame(nil, 1, "", m.Text, &Values{Calls: m.Calls, Secrets: m.Secrets}); errors.Is(err, ErrTemplate) {
			t.Errorf("%q gives the damaged template %q", doc, m.Text)
		}
	})
}
