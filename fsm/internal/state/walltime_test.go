package state

import "testing"

func TestReceiptIsDatedInLogTime(t *testing.T) {
	txn := &Txn{Data: &NewStore().data}
	txn.Level = LevelLagAtReceipt
	txn.TimeMS = 30_000
	txn.shiftOffset(20_000, 60_000, 0) // a minute without a leader
	for name, test := range map[string]struct{ received, want int64 }{
		"unknown":           {0, 30_000},
		"before the outage": {19_000, 19_000},
		"in the outage":     {50_000, 20_000},
		"after the outage":  {81_000, 21_000},
		"after the entry":   {95_000, 30_000},
	} {
		txn.ReceivedMS = test.received
		if got := txn.ReceiptMS(); got != test.want {
			t.Errorf("%s: log time %d, want %d", name, got, test.want)
		}
	}

	txn.Level = LevelLagAtReceipt - 1
	txn.ReceivedMS = 19_000
	if got := txn.ReceiptMS(); got != txn.TimeMS {
		t.Errorf("at the level before: log time %d, want the entry's", got)
	}
}
