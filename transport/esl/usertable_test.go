package esl

import "testing"

func TestUserNameMayContainTheSeparator(t *testing.T) {
	rows := Table("userid|effective_caller_id_name|effective_caller_id_number\n101|Ada | Sales|101\n\n+OK\n")
	if len(rows) != 1 || rows[0]["effective_caller_id_name"] != "Ada | Sales" {
		t.Errorf("got %v", rows)
	}
}
