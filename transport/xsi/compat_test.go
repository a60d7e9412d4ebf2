package xsi

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestReleasedHelpers(t *testing.T) {
	w := httptest.NewRecorder()
	if err := ReplyError(w, http.StatusNotFound, 110101, "no such call"); err != nil || w.Code != http.StatusNotFound {
		t.Fatal(w.Code, err)
	}
	d, _, err := ReadRequest(httptest.NewRequest(http.MethodPost, "/", w.Body), 0)
	if e, ok := d.(*ErrorInfo); !ok || e.ErrorCode != 110101 || e.Root() != "ErrorInfo" {
		t.Errorf("%+v, %v", d, err)
	}
	if sub := SubUserTarget("a/b", "1"); sub.path != "/user/a%2Fb/subId/1" || !sub.OneUser() || SystemTarget().OneUser() {
		t.Errorf("target %+v", sub)
	}
	if all := EventTypes(); len(all) == 0 || !all[0].Known() || EventType("Other").Known() {
		t.Errorf("event types %v", all)
	}
}
