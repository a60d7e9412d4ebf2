package report

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestTotalOfTwoSwitchesHasTheFiguresOfAllVisits(t *testing.T) {
	const thresholdMS = 20_000
	var switches [2]Queues
	var want Figures
	for i := range switches {
		for result := range fsmpb.Visit_Result_name {
			for _, waitMS := range []int64{5_000, 15_000, 40_000}[i:] {
				v := &visit{result: fsmpb.Visit_Result(result), waitMS: waitMS, talkMS: 3 * waitMS}
				switches[i].Total.Figures.add(v, thresholdMS)
				want.add(v, thresholdMS)
			}
		}
	}
	want.finish()
	switches[0].Add(&switches[1])
	if diff := cmp.Diff(want, switches[0].Total.Figures, cmp.AllowUnexported(want)); diff != "" {
		t.Errorf("total (-want +got):\n%s", diff)
	}
}
