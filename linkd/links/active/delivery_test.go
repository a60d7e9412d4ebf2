package active

import "testing"

func TestRequestIsEitherWrittenOrTakenBack(t *testing.T) {
	sent := new(attempt)
	if _, ok := sent.write(); !ok || sent.takeBack() {
		t.Error("a written request was taken back, and would be sent twice")
	}
	if sent.merge(mergedQuery{delivery: new(delivery)}) {
		t.Error("a query shares the response to an earlier request")
	}
	unsent := new(attempt)
	if !unsent.takeBack() {
		t.Error("a queued request cannot be taken back")
	}
	if _, ok := unsent.write(); ok {
		t.Error("a request was written after it was taken back")
	}
}
