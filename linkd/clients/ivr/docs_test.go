package ivr

import (
	"bufio"
	"os"
	"strings"
	"testing"
)

// What docs/guides/ivr.md shows is what a node answers.
func TestThePageIsRight(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/ivr.md")
	if err != nil {
		t.Fatal(err)
	}
	inCluster(t, func(r *rig) {
		r.server.d.Phones = nil
		before := map[int]func(){ // the line with that number
			2: func() { r.leader = "n2" },
			3: func() { r.leader = "n1" },
		}
		lines, shown := strings.Split(string(page), "\n"), 0
		for i, line := range lines {
			curl, ok := strings.CutPrefix(line, "$ curl ")
			if !ok {
				continue
			}
			shown++
			if change := before[shown]; change != nil {
				change()
			}
			method, body, path := "GET", "", ""
			for words := strings.Fields(curl); len(words) > 0; words = words[1:] {
				switch words[0] {
				case "-N":
				case "-d":
					body, words = words[1], words[1:]
					if method == "GET" {
						method = "POST"
					}
				case "-X":
					method, words = words[1], words[1:]
				default:
					path, ok = strings.CutPrefix(words[0], "http://n1:7700")
				}
			}
			answer, hangUp := r.open(ivr, method, path, body)
			defer hangUp()
			said := bufio.NewScanner(answer.Body)
			if !said.Scan() || said.Text() != lines[i+1] || !ok {
				t.Errorf("%s\n got %s\nwant %s", line, said.Text(), lines[i+1])
			}
		}
		if shown != 8 {
			t.Errorf("%d lines with curl", shown)
		}
	})
}
