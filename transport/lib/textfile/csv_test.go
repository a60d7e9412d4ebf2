package textfile

import (
	"regexp"
	"testing"
)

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

func TestOnlyInternationalNumbersAndTextsWithoutAFormulaSkipTheExpression(t *testing.T) {
	international := regexp.MustCompile(`^\+\d+$`)
	parts := []string{"", "+", "-", "=", "@", " ", `"`, ";", "\t", "\r", "\n", "1", "a", "ä"}
	for _, a := range parts {
		for _, b := range parts {
			for _, c := range parts {
				cell := a + b + c
				if formula.MatchString(cell) && mayBeFormula(cell) == international.MatchString(cell) {
					t.Errorf("%q: may be a formula: %t", cell, mayBeFormula(cell))
				}
			}
		}
	}
}
