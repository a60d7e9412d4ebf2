package activity

import (
	"strconv"
	"testing"
)

func TestServiceUsesAreBounded(t *testing.T) {
	r := Recorder{Register: new(Register), Client: Client{Kind: CSTA, Name: "spare"}}
	for i := range 1000 {
		r.Sent(strconv.Itoa(i), []string{strconv.Itoa(i)})
	}
	uses := r.Register.ServiceUses()
	rest := uses[len(uses)-1]
	if len(uses) != maxServices+1 || rest.Sent != 1000-maxServices || len(rest.Dropped) != maxDetails {
		t.Errorf("%d services, of which the last is %+v", len(uses), rest)
	}
}
