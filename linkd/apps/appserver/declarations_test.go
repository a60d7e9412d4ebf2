package appserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// shape is a schema of openapi.json, or a body or response that has one.
type shape struct {
	Ref                  string `json:"$ref"`
	Description          string
	Type                 any // a name, or a list of them
	Enum                 []string
	Required             any // of a schema: its properties' names
	Properties           map[string]shape
	AdditionalProperties json.RawMessage
	Items                *shape
	AllOf                []shape
	Content              map[string]struct{ Schema shape }
}

// declaredName avoids the module's class Problem.
func declaredName(name string) string { return strings.Replace(name, "Problem", "ProblemBody", 1) }

func (s shape) comment(indent string) string {
	if s.Description == "" {
		return ""
	}
	return indent + "/** " + s.Description + " */\n"
}

// typeScript returns the type of a shape, or "" if it is no JSON.
func (s shape) typeScript(indent string) string {
	var parts []string
	var values shape
	switch {
	case s.Ref != "":
		return declaredName(path.Base(s.Ref))
	case s.Content != nil:
		return s.Content["application/json"].Schema.typeScript(indent)
	case s.Items != nil:
		return "Array<" + s.Items.typeScript(indent) + ">"
	case s.Enum != nil:
		for _, value := range s.Enum {
			parts = append(parts, strconv.Quote(value))
		}
		return strings.Join(parts, " | ")
	case json.Unmarshal(s.AdditionalProperties, &values) == nil:
		return "Record<string, " + values.typeScript(indent) + ">"
	}
	for _, base := range s.AllOf {
		parts = append(parts, base.typeScript(indent))
	}
	if s.Properties != nil {
		parts = append(parts, s.members(indent))
	}
	if parts == nil && s.Type != nil {
		return strings.NewReplacer("[", "", "]", "", " ", " | ", "integer", "number").Replace(fmt.Sprint(s.Type))
	}
	return strings.Join(parts, " & ")
}

func (s shape) members(indent string) string {
	required, _ := s.Required.([]any)
	text, inner := "{\n", indent+"  "
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		member := s.Properties[name]
		if !slices.Contains(required, any(name)) {
			name += "?"
		}
		text += member.comment(inner) + inner + name + ": " + member.typeScript(inner) + ";\n"
	}
	return text + indent + "}"
}

func generateDeclarations(t *testing.T) (text string) {
	var api struct {
		Components struct{ Schemas map[string]shape }
		Paths      map[string]map[string]struct {
			RequestBody shape
			Responses   map[string]shape
		}
	}
	if err := json.Unmarshal(description, &api); err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(api.Components.Schemas)) {
		s := api.Components.Schemas[name]
		text += fmt.Sprintf("\n%sexport type %s = %s;\n", s.comment(""), declaredName(name), s.typeScript(""))
	}
	var routes []string
	for pattern, methods := range api.Paths {
		template := regexp.MustCompile(`{\w+}`).ReplaceAllLiteralString(pattern, "${string}")
		for method, operation := range methods {
			body, result := cmp.Or(operation.RequestBody.typeScript("  "), "never"), operation.Responses["200"].typeScript("  ")
			if result != "" {
				routes = append(routes, fmt.Sprintf("\n  | {path: `%s`; method: %q; body: %s; result: %s}", template, strings.ToUpper(method), body, result))
			}
		}
	}
	slices.Sort(routes)
	return text + "\nexport type Route =" + strings.Join(routes, "") + ";\n"
}

func TestDeclarationsFollowOpenAPI(t *testing.T) {
	const mark = "// The rest is generated from openapi.json by make docs.\n"
	written, generated, _ := strings.Cut(string(clientDeclarations), mark)
	switch want := generateDeclarations(t); {
	case *update:
		if err := os.WriteFile("client.d.mts", []byte(written+mark+want), 0o644); err != nil {
			t.Fatal(err)
		}
	case generated != want:
		t.Error("client.d.mts is outdated: run make docs")
	}
	for _, export := range regexp.MustCompile(`(?m)^export \w+ \w+`).FindAllString(string(clientModule), -1) {
		if !strings.Contains(written, export+" ") {
			t.Errorf("client.d.mts lacks %q", export)
		}
	}
}

func TestPage_DeclarationsCompileInStrictTypeScript(t *testing.T) {
	if _, err := exec.LookPath("tsc"); err != nil {
		t.Skip("needs TypeScript's tsc")
	}
	usage, err := os.ReadFile("testdata/usage.mts")
	if err != nil {
		t.Fatal(err)
	}
	tsc := exec.CommandContext(t.Context(), "tsc", "--strict", "--noEmit", "--target", "es2022", "--module", "nodenext", "usage.mts")
	tsc.Dir = t.TempDir()
	for name, text := range map[string][]byte{"client.d.mts": clientDeclarations, "usage.mts": usage} {
		if err := os.WriteFile(filepath.Join(tsc.Dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := tsc.CombinedOutput(); err != nil {
		t.Errorf("tsc: %v\n%s", err, out)
	}
}
