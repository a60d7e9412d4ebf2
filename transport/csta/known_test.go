package csta

import "testing"

func TestKnownValues(t *testing.T) {
	if !CauseACDBusy.Known(Ed6) || EventCause("vendorCause").Known(Ed6) || CauseLawfulInterception.Known(Ed3) {
		t.Error("event causes")
	}
	if !(&ErrorCode{Category: ErrorOperation, Value: OpAccountCodeNotSupported}).Known() || (&ErrorCode{Category: ErrorSecurity, Value: OpAccountCodeNotSupported}).Known() {
		t.Error("error values")
	}
}
