package main

import (
	"fmt"
	"regexp"
	"strings"
	"text/tabwriter"
)

var (
	// An example continues after a backslash.
	exampleLine = regexp.MustCompile(`(?m)^  (?:.*\\\n)*.*`)
	// flagLine captures a flag with its argument, the mark of a repeatable flag, and the description.
	flagLine = regexp.MustCompile(`(?m)^(--.*?)( \[ --.*? \])?  +(.*)$`)
)

// minSharedLines is the length from which a repeated paragraph becomes a cross-reference.
const minSharedLines = 3

// withoutRepeats returns a command's help with one example, and without the paragraphs of earlier commands.
func (r reference) withoutRepeats(name, text string) string {
	var kept []string
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		switch {
		case strings.HasPrefix(paragraph, "Example"):
			paragraph = firstExample(name, paragraph)
		case strings.HasPrefix(paragraph, "--"):
			paragraph = r.once(name, "Flags", flagTable(paragraph))
		default:
			paragraph = r.once(name, "Description", paragraph)
		}
		if paragraph != "" {
			kept = append(kept, paragraph)
		}
	}
	return strings.Join(kept, "\n\n")
}

// once returns a paragraph, or a reference to the earlier command that has it.
func (r reference) once(name, subject, paragraph string) string {
	if first, ok := r.firstUse[paragraph]; ok {
		return subject + ": see " + first + "."
	}
	if strings.Count(paragraph, "\n")+1 >= minSharedLines {
		r.firstUse[paragraph] = name
	}
	return paragraph
}

// firstExample returns the first example that shows more than the command's name and --json, if there is one.
func firstExample(name, examples string) string {
	for _, example := range exampleLine.FindAllString(examples, -1) {
		if strings.TrimSuffix(strings.TrimSpace(example), " --json") != name {
			return "Example:\n" + example
		}
	}
	return ""
}

// flagTable aligns flags, and marks a repeatable one with an ellipsis instead of a second copy.
func flagTable(flags string) string {
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, flagLine.ReplaceAllStringFunc(flags, func(line string) string {
		m := flagLine.FindStringSubmatch(line)
		if m[2] != "" {
			return m[1] + "...\t" + m[3]
		}
		return m[1] + "\t" + m[3]
	}))
	_ = table.Flush() // a strings.Builder does not fail
	return out.String()
}
