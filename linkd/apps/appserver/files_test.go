package appserver

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"testing"
)

var update = flag.Bool("update", false, "copy openapi.json to the manual, and generate client.d.mts")

// A package can embed only its own files, so the manual has a copy.
func TestOpenAPIReference(t *testing.T) {
	const published = "../../../docs/reference/openapi.json"
	if *update {
		if err := os.WriteFile(published, description, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(published); err != nil || !bytes.Equal(text, description) {
		t.Errorf("docs/reference/openapi.json is outdated (%v): run make docs", err)
	}
}

func TestAnyPageMayImportTheClientModule(t *testing.T) {
	inBubble(t, func(r *rig) {
		res := r.send("GET /v1/client.mjs", "Origin: https://crm.example")
		defer res.Body.Close()
		r.want(res.Status+" "+res.Header.Get("Content-Type")+" "+res.Header.Get("Access-Control-Allow-Origin"), "200 OK text/javascript; charset=utf-8 *")
	})
}

func TestClientModule(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("needs Node.js 26")
	}
	if out, err := exec.CommandContext(t.Context(), "node", "testdata/client_test.mjs").CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
