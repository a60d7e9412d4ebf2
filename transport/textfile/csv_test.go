package textfile

import "testing"

func TestCSVKeepsFormulasAsText(t *testing.T) {
	for cell, want := range map[string]string{
		"Pat Caller":    "Pat Caller",
		`Smith, "Pat"`:  `"Smith, ""Pat"""`,
		"Müller-Lüdens": "Müller-Lüdens",
		"+4930123":      "+4930123",
		"+49-30-123":    "'+49-30-123",
		"=SUM(A1)":      "'=SUM(A1)",
		" @SUM(A1)":     "' @SUM(A1)",
		"\t-1":          "\"\t'-1\"",
		"Pat;=1+1":      "Pat;'=1+1",
	} {
		if got := string(CSV([][]string{{"1", cell}})); got != "1,"+want+"\r\n" {
			t.Errorf("%q is written as %q, want %q", cell, got, want)
		}
	}
}
