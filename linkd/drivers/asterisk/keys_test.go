package asterisk

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The expected keys are those with which Asterisk 22 dialled the whole number at once, and passed no key on.
func TestConsultationEntersExactlyItsNumber(t *testing.T) {
	const silence = "Setvar " + agentChannel + " FEATURE(transferannouncesound)"
	for name, x := range map[string]struct {
		to       string
		matches  []string // as CONTEXT/EXTENSION, in the order of ShowDialPlan
		foreign  []string // further matches, which come first and are for another caller ID
		included []string // the matches that the context out includes
		longer   string   // another number that exists
		isOld    bool     // Asterisk lacks transferannouncesound
		silences bool
		keys     string // empty: the request is refused
	}{
		"no longer number":             {to: "1002", matches: []string{"local/_10XX"}, keys: "1002"},
		"a catch-all":                  {to: "1002", matches: []string{"local/_10XX", "wrong/_X."}, keys: "1002#"},
		"a route for longer numbers":   {to: "1002", matches: []string{"local/_10XX"}, longer: "10022222222", keys: "1002#"},
		"an extension with a 0 more":   {to: "1002", longer: "10020", keys: "1002#"},
		"a plus":                       {to: "+47 2255 0123", matches: []string{"out/_+X."}, silences: true, keys: "+4722550123#"},
		"a plus on an old Asterisk":    {to: "+4722550123", isOld: true, silences: true},
		"no plus on an old Asterisk":   {to: "1002", isOld: true, keys: "1002"},
		"an early match":               {to: "004722550123", matches: []string{"out/_00X!"}},
		"an early match with a set":    {to: "0047", matches: []string{"out/_0-0[1-9]!"}},
		"an early match of all keys":   {to: "004", matches: []string{"out/_00X!", "out/_0X."}, longer: "0040", keys: "004"},
		"an early match hides a route": {to: "004722550123", matches: []string{"out/_00X!", "out/_0X."}},
		"and the includes":             {to: "1002", matches: []string{"from-internal/_X!", "local/_10XX"}},
		"and its own includes":         {to: "004722550123", matches: []string{"out/_00X!", "national/_0X."}, included: []string{"national/_0X."}},
		"unless a sibling has them too": {
			to: "004722550123", matches: []string{"out/_00X!", "national/_0X.", "national/_0X."}, included: []string{"national/_0X."}, keys: "004722550123#",
		},
		"but no other context":         {to: "004722550123", matches: []string{"out/_00X!", "wrong/_X."}, keys: "004722550123#"},
		"and no better route":          {to: "004722550123", matches: []string{"out/_0047X.", "out/_00X!"}, keys: "004722550123#"},
		"another caller's early match": {to: "5500", foreign: []string{"out/_55!"}, matches: []string{"local/5500"}, keys: "5500"},
		"another caller's route":       {to: "5300", foreign: []string{"out/_5[13]."}, matches: []string{"local/5300"}, keys: "5300"},
	} {
		synctest.Test(t, func(t *testing.T) {
			k, _ := answeredCall(t)
			k.values[agentChannel+" CHANNEL(dtmf_features)"] = "T"
			to := strings.ReplaceAll(x.to, " ", "")
			k.numbers = append(wildcardMatches(to, x.matches), to, x.longer)
			k.matches = map[string][]string{"from-internal": slices.Concat(x.foreign, x.matches)}
			for _, match := range k.matches["from-internal"] {
				if context, _, _ := strings.Cut(match, "/"); context != "from-internal" {
					k.matches[context] = append(k.matches[context], match)
				}
			}
			k.matches["out"] = append(k.matches["out"], x.included...)
			if x.isOld {
				k.unknownFunction = transferPrompt
			}
			k.request(fsmpb.Service_CONSULTATION_CALL, customer, "1001", x.to)
			var want []string
			if x.silences {
				want = append(want, silence)
			}
			if x.keys != "" {
				want = append(want, restrictCustomer, "Atxfer "+agentChannel+" "+x.keys)
			}
			k.expect(name, want...)
			var isRefused bool
			k.conn.WithEventLock(func() {
				isRefused = slices.ContainsFunc(k.facts, func(f *fsmpb.Fact) bool { return f.GetOutcome().GetValue() == "invalidDestination" })
			})
			if isRefused != (x.keys == "") {
				t.Errorf("%s: refused is %v", name, isRefused)
			}
		})
	}
}

func TestConsultationIsCancelledIfAsteriskDialsAnotherNumber(t *testing.T) {
	for to, want := range map[string][]string{"1002": nil, "10025550123": {"CancelAtxfer " + agentChannel}} {
		synctest.Test(t, func(t *testing.T) {
			k, rest := answeredCall(t)
			k.values[agentChannel+" CHANNEL(dtmf_features)"] = "T"
			k.request(fsmpb.Service_CONSULTATION_CALL, customer, "1001", to)
			k.expect(to, restrictCustomer, "Atxfer "+agentChannel+" "+to)
			k.playUntil(rest, "BridgeEnter", "PJSIP/1001") // Asterisk has dialled 1002
			k.expect(to, want...)
			k.expectOutcome(to, map[bool]string{true: "DONE", false: "invalidDestination"}[want == nil])
		})
	}
}

// wildcardMatches returns the numbers around one that some extensions match too.
func wildcardMatches(number string, extensions []string) (matched []string) {
	asRegexp := strings.NewReplacer("_", "^", "X", `\d`, "+", `\+`, "0-0", "00", ".", ".+", "!", ".*")
	candidates := []string{number + "0"}
	for n := range number {
		candidates = append(candidates, number[:n])
	}
	for _, e := range extensions {
		_, text, _ := strings.Cut(e, "/")
		matches := regexp.MustCompile(asRegexp.Replace(text) + "$").MatchString
		for _, c := range candidates {
			if matches(c) {
				matched = append(matched, c)
			}
		}
	}
	return matched
}
