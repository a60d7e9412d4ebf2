package tally

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// Tally has the counts of one or more runs.
type Tally struct {
	// Promised counts the faults of episodes in which no event may be lost, and Unpromised the others.
	Promised, Unpromised int
	// Takeovers counts the claims of a link in the first kind of episode. Many faults cause none.
	Takeovers int
	// Tables has further counts by title and row.
	Tables map[string]map[string]Row
	// Digest identifies the history of one run. Add ignores it.
	Digest string
}

// Row has the counts of a table's row by column.
type Row map[string]int

// Count adds n to a cell. A row that is counted with 0 is still printed.
func (t *Tally) Count(table, row, column string, n int) {
	if t.Tables == nil {
		t.Tables = make(map[string]map[string]Row)
	}
	if t.Tables[table] == nil {
		t.Tables[table] = make(map[string]Row)
	}
	if t.Tables[table][row] == nil {
		t.Tables[table][row] = make(Row)
	}
	t.Tables[table][row][column] += n
}

// Add adds the counts of another Tally.
func (t *Tally) Add(other Tally) {
	t.Promised += other.Promised
	t.Unpromised += other.Unpromised
	t.Takeovers += other.Takeovers
	for table, rows := range other.Tables {
		for row, cells := range rows {
			for column, n := range cells {
				t.Count(table, row, column, n)
			}
		}
	}
}

// String prints the tables, with titles, rows and columns in alphabetical order, and then the faults.
func (t Tally) String() string {
	var text strings.Builder
	for _, title := range slices.Sorted(maps.Keys(t.Tables)) {
		writeTable(&text, title, t.Tables[title])
	}
	share := 100 * t.Promised / max(1, t.Promised+t.Unpromised)
	fmt.Fprintf(&text, "%d faults under the promise (%d %%) with %d takeovers, and %d faults that may cause a reported loss",
		t.Promised, share, t.Takeovers, t.Unpromised)
	return text.String()
}

func writeTable(text *strings.Builder, title string, rows map[string]Row) {
	used := make(Row)
	for _, cells := range rows {
		maps.Copy(used, cells)
	}
	columns := slices.Sorted(maps.Keys(used))
	table := tabwriter.NewWriter(text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%s\t%s\n", title, strings.Join(columns, "\t"))
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		fmt.Fprint(table, "  ", row)
		for _, column := range columns {
			fmt.Fprint(table, "\t", rows[row][column])
		}
		fmt.Fprintln(table)
	}
	fmt.Fprintln(table)
	_ = table.Flush() // a strings.Builder does not fail
}
