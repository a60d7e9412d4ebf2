package phone

import "testing"

func TestPlainNumber(t *testing.T) {
	for in, want := range map[string]string{
		"tel:+1-555-0142;phone-context=x": "+15550142", "+44 (0)20 7946 0000": "+442079460000", "(555) 014.2": "5550142", "030/123": "030123",
		"TEL:*97%23": "*97#", "sales-1": "sales-1", "1001,PIN=1": "1001,PIN=1", "()": "()",
	} {
		if got := PlainNumber(in); got != want {
			t.Errorf("PlainNumber(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestPastedNumberIsTheTypedOne(t *testing.T) {
	for _, x := range []struct{ pasted, typed, plain string }{
		{"+1\u2011900\u2010555\u20130123", "+1-900-555-0123", "+19005550123"},
		{"030\u2012123\u22124\u20145\uff0d6", "030-123-4-5-6", "030123456"},
		{"+33\u202f1\u200923\u00a045\u300067", "+33 1 23 45 67", "+331234567"},
		{"\u202a+44 (0)20 7946\u202c", "+44 (0)20 7946", "+44207946"},
		{"\u200e (+44) (\u200b0) 20\u00ad7946\r\n", "(+44) (0) 207946", "+44207946"},
		{"\ufeff\u2066tel:+1\u20115;ext=2\u2069", "tel:+1-5;ext=2", "+15"},
	} {
		if typed, plain := AsTyped(x.pasted), PlainNumber(x.pasted); typed != x.typed || plain != x.plain {
			t.Errorf("%+q is typed as %+q and dialled as %+q, want %q and %q", x.pasted, typed, plain, x.typed, x.plain)
		}
	}
}

func TestTextThatIsNoNumberKeepsItsTypography(t *testing.T) {
	for _, s := range []string{"sales\u20111", "1001\n1002", "1001\t1002", "1001\u20281002", "\u202a\u202c", "\u0661\u0662", "1\u00b2", "1\xff2", "+1\u2011900@elsewhere"} {
		if typed, plain := AsTyped(s), PlainNumber(s); typed != s || plain != s {
			t.Errorf("%+q is typed as %+q and dialled as %+q", s, typed, plain)
		}
	}
}

func TestSlashBehindACompleteNumberIsAmbiguous(t *testing.T) {
	for _, s := range []string{
		"555-0123 / 0124", "5550123/24", "(415) 555-0123 / 0124", "030 1234567 / 68", "(030) 1234567/68", "030 / 1234567 / 68",
		"+49 30 123456 / 57", "tel:+1-415-555-0123/0124", "\u202a555\u20110123 / 0124\u202c",
		"02 123 45 67 / 68", "02 123 45 67 / 4568", "02 123 45 67 / 02 123 45 68", "02/123 45 67/68", "011 12 34 56 / 57", "030 / 12345 / 46",
		"+298 123456 / 457", "00298 123456 / 457", "01 234 567 / 568", "12 34 56 / 57",
	} {
		if !IsAmbiguous(s) || PlainNumber(s) != s {
			t.Errorf("%+q: IsAmbiguous is %v, and it is dialled as %+q", s, IsAmbiguous(s), PlainNumber(s))
		}
	}
	for s, want := range map[string]string{
		"030 / 1234567": "0301234567", "+49 33203 / 12345": "+493320312345", "0049 33203/12345": "00493320312345", "+49 (0)33203 / 12345": "+493320312345",
		"033203 / 123": "033203123", "015242 / 1234": "0152421234", "0 033203 / 1234": "00332031234", "011 49 30 / 1234567": "01149301234567",
		"02/123 45 67": "021234567", "01/23/45/67/89": "0123456789", "030/1234/5678": "03012345678", "+43 1 / 58801-0": "+431588010",
		"415/555-0123": "4155550123", "415/555/0123": "4155550123", "PJSIP/5550123/1": "PJSIP/5550123/1", "N<5550123/12>": "N<5550123/12>",
	} {
		if IsAmbiguous(s) || PlainNumber(s) != want {
			t.Errorf("%q: IsAmbiguous is %v, and it is dialled as %q, want %q", s, IsAmbiguous(s), PlainNumber(s), want)
		}
	}
}
