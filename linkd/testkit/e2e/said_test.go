package e2e

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"connectrpc.com/connect"
	linkctl "github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// Who was called and who called, and what rode on the call.
const (
	callee = "+19005551"
	caller = "+19005552"
	riding = "Eva Zimt"
)

// Nothing that linkctl shows of what was said, and no log, tells numbers outside, digits or what
// rides on calls, unless it is asked to; and passwords, tokens and the cluster's secret never.
func TestWhatIsHidden(t *testing.T) {
	for _, protocol := range []string{drill.CSTA, drill.BroadWorks} {
		t.Run(protocol, func(t *testing.T) {
			testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
				r := start(t, bed, drill.SceneOptions{Protocol: protocol})
				ctl := func(args ...string) string {
					t.Helper()
					var out strings.Builder
					std := linkctl.Std{In: strings.NewReader(""), Out: &out, Err: &out}
					if status := runLinkctl(t.Context(), bed.Dialer(""), std, append([]string{"linkctl", "--endpoints", r.followers()[0].Socket}, args...)); status != 0 {
						t.Fatalf("linkctl %s: status %d\n%s", strings.Join(args, " "), status, &out)
					}
					return out.String()
				}
				ctl("log", "level", "trace")
				token := strings.Fields(ctl("token", "create", "planted"))
				own, err := os.ReadFile(filepath.Join(filepath.Dir(r.leader.Data), "secret"))
				if err != nil {
					t.Fatal(err)
				}
				hidden := []string{callee[1:], caller[1:], secretDigits, riding, hex.EncodeToString([]byte(riding)), base64.StdEncoding.EncodeToString([]byte(riding))}
				secret := []string{
					secretText, secretHex, strings.TrimSpace(string(own)), base64.StdEncoding.EncodeToString([]byte("ctiadmin@pbx.example:secret")),
				}
				for _, word := range token {
					if strings.HasPrefix(word, "holdline_") {
						secret = append(secret, word, word[len("holdline_"):len("holdline_")+20])
					}
				}
				if len(secret) != 6 {
					t.Fatalf("no token in %q", token)
				}

				ended := r.say(t)
				id, err := strconv.ParseUint(ended, 10, 64)
				if err != nil {
					t.Fatal(err)
				}
				eventually(t, "the end of the call on linkctl's node", func() bool {
					_, err := r.Cluster.Operators()[r.followers()[0].ID].CallHistory(t.Context(), connect.NewRequest(&apipb.CallHistoryRequest{Id: id}))
					return err == nil
				})
				for _, numbers := range []bool{false, true} {
					more := []string{"--last", "0"}
					if numbers {
						more = append(more, "--numbers")
					}
					with := func(args ...string) []string { return append(args, more...) }
					answers := map[string]string{
						"dn":        ctl(append(with("trace", "dn", "--full"), "1900")...),
						"dn, JSON":  ctl(append(with("trace", "dn", "--full", "--json"), "1900")...),
						"call":      ctl(append(with("trace", "call", "--full"), ended)...),
						"client":    ctl(append(with("trace", "client", "--full"), "127.0.0.3")...),
						"link":      ctl(append(with("trace", "link", "--full", "--standby"), "a")...),
						"history":   ctl(with("calls", "history", "--json")...),
						"one call":  ctl(append(with("calls", "history", "--json"), ended)...),
						"log level": ctl("log", "level"),
					}
					file := filepath.Join(t.TempDir(), "debug.tar.gz")
					answers["debug"] = ctl(append(with("debug"), file)...)
					for name, text := range unpack(t, file) {
						answers["debug's "+name] = text
					}
					for _, n := range r.Cluster.Nodes {
						text, err := os.ReadFile(n.Log)
						if err != nil {
							t.Fatal(err)
						}
						answers["the log of "+n.ID] = string(text)
					}
					found := make(map[string]bool)
					for name, text := range answers {
						if len(text) == 0 && !strings.HasSuffix(name, "audit.txt") {
							t.Errorf("%s is empty", name)
						}
						for _, x := range secret {
							if at := strings.Index(text, x); at >= 0 {
								t.Errorf("%s tells the secret %q: %q", name, x, text[max(0, at-200):at+len(x)])
							}
						}
						for _, x := range hidden {
							at := strings.Index(strings.ToLower(text), strings.ToLower(x))
							if at >= 0 && (!numbers || strings.HasPrefix(name, "the log")) {
								t.Errorf("%s tells %q: %q", name, x, text[max(0, at-200):at+len(x)])
							}
							found[x] = found[x] || at >= 0
						}
					}
					for _, x := range hidden[:3] {
						if want := numbers && x != secretDigits; found[x] != want && (protocol == drill.CSTA || x != secretDigits) { // CSTA traces never show DTMF
							t.Errorf("with --numbers=%t, %q is shown: %t", numbers, x, found[x])
						}
					}
				}
			})
		})
	}
}

// say has all said that is to be hidden, and gives the ID of a call that is over.
func (r *rig) say(t *testing.T) (ended string) {
	c := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.3", 5)
	c.monitor(t, "1900", "1901")
	c.ask(t, "SetAgentState", "<device>1900</device><requestedAgentState>loggedOn</requestedAgentState><agentID>41900</agentID><password>"+secretHex+"</password><group>7002</group>")
	c.ask(t, "SetForwarding", "<device>1901</device><forwardingType>forwardNoAns</forwardingType><activateForward>true</activateForward><forwardDN>"+callee+"</forwardDN>")
	c.ask(t, "MakeCall", "<callingDevice>"+caller+"</callingDevice><calledDirectoryNumber>"+callee+"</calledDirectoryNumber>") // which is refused
	r.do(t, switchsim.Move{Action: "inbound", Device: caller, To: "1900", User: riding, Correlator: riding})
	ended = c.event(t, "DeliveredEvent", "1900").at("connection", "callID").text
	r.do(t, switchsim.Move{Action: "answer", Device: "1900"})
	c.event(t, "EstablishedEvent", "1900")
	c.ask(t, "GenerateDigits", conn("connectionToSendDigits", ended, "1900")+"<charactersToSend>"+secretDigits+"</charactersToSend>")
	r.do(t, switchsim.Move{Action: "clear", Device: "1900"})
	c.event(t, "ConnectionClearedEvent", "1900")
	c.must(t, "MakeCall", "<callingDevice>1900</callingDevice><calledDirectoryNumber>"+callee+"</calledDirectoryNumber>")
	return ended
}

// unpack reads the files of a bundle; profiles in it are packed once more.
func unpack(t *testing.T, file string) map[string]string {
	t.Helper()
	packed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	plain := func(packed []byte) []byte {
		zip, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(zip)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	files := make(map[string]string)
	for r := tar.NewReader(bytes.NewReader(plain(packed))); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		text, readErr := io.ReadAll(r)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(h.Name, ".pprof") {
			text = plain(text)
		}
		files[h.Name] = string(text)
	}
}
