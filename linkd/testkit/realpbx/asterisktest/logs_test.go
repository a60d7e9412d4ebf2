package asterisktest

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// The first caller overflows, and its agent's Local channel is transferred into a third queue. The second is picked up.
func TestLogsGiveEachCallerItsAnswerAndVisits(t *testing.T) {
	const cel = `CHAN_START,1.0,1.0,PJSIP/carrier-00,3055500001,5559002,,0
CHAN_START,1.1,1.0,Local/1000@from-queue-00;2,,1000,,0
HANGUP,1.0,1.0,PJSIP/carrier-00,3055500001,7000,"{""dialstatus"":""ANSWER""}",0
CHAN_END,1.0,1.0,PJSIP/carrier-00,3055500001,7000,,0
CHAN_START,2.0,2.0,PJSIP/carrier-01,3055500002,1017,,0
CHAN_START,2.1,2.0,PJSIP/1017-02,1017,s,,0
PICKUP,2.1,2.0,PJSIP/1017-02,1017,s,,0
`
	const cdr = `1.0,10,PJSIP/1008-03,ANSWERED,Queue
1.0,9,Local/1000@from-queue-00;1,ANSWERED,Queue
1.0,8,PJSIP/1016-04,NO ANSWER,Queue
2.0,11,PJSIP/1017-02,ANSWERED,Dial
2.0,12,PJSIP/1023-05,ANSWERED,Dial
`
	const queueLog = `0|NONE|NONE|NONE|QUEUESTART|
0|1.0|7002|NONE|ENTERQUEUE||3055500001|1
0|1.0|7002|NONE|EXITWITHTIMEOUT|1|1|2
0|1.0|7000|NONE|ENTERQUEUE||3055500001|1
0|1.0|7000|1000|CONNECT|3|1.1|1
0|1.1|7001|NONE|ENTERQUEUE||3055500001|1
0|1.1|7001|NONE|ABANDON|1|1|5
`
	want := []*Caller{
		{ID: "1.0", Number: "3055500001", Dialed: "5559002", Ended: true, DialStatus: "ANSWER", AnsweredBy: "1000", LastApp: "Queue", Visits: []Visit{
			{1, "7002", "EXITWITHTIMEOUT", "", 2}, {3, "7000", "CONNECT", "1000", 3}, {5, "7001", "ABANDON", "", 5},
		}},
		{ID: "2.0", Number: "3055500002", Dialed: "1017", AnsweredBy: "1023", LastApp: "Dial"},
	}
	got, err := parseLogs(cel, cdr, queueLog)
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(Caller{}, "Lines")); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if _, err := parseLogs(cel, cdr, queueLog+"0|9.9|7000|NONE|ENTERQUEUE||1|1\n"); err == nil {
		t.Error("a visit without a caller was ignored")
	}
}
