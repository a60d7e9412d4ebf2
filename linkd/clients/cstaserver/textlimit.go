package cstaserver

import "github.com/holdline/holdline/fsm"

// level18Text is the length of an XML element's text beyond which release 0.18 closes its link.
const level18Text = 16384

// textLimit returns how long an element's text in a client's message may be: as long as a call's data in hexadecimal digits.
// The switch can repeat the text in an event, which below LevelLongTexts a node of release 0.18 may read.
func textLimit(v *fsm.State) int {
	if v.Level() < fsm.LevelLongTexts {
		return level18Text
	}
	return max(level18Text, 2*int(v.Settings().CallDataBytes))
}

// hasTooLongText reports whether a message exceeds textLimit. As in release 0.18, only decoded texts count.
func (c *conn) hasTooLongText(in inbound) bool {
	return in.longestText > level18Text && in.longestText > textLimit(c.View())
}
