package freeswitch

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/esl"
)

func TestPlaylistHasTheFilesThatTheKeyPlays(t *testing.T) {
	for _, x := range []struct {
		argument, delimiter string
		want                playlist
	}{
		{"tone_stream://%(500,0,430)", "", playlist{"tone_stream://%(500,0,430)"}},
		{"a.wav", "!", playlist{"a.wav"}},
		{"a.wav!b.wav", "!", playlist{"a.wav", "b.wav"}},
		{"a.wav|b.wav", "|", playlist{"a.wav", "b.wav"}},
		{"%[playback_delimiter=&,playback_sleep_val=0]a.wav&b|c.wav", "|", playlist{"a.wav", "b|c.wav"}},
		{"file_string://a.wav!b.wav", "", playlist{"a.wav", "b.wav"}},
		{"silence", "", playlist{endlessSilence}},
	} {
		if got := parsePlaylist(x.argument, x.delimiter); !slices.Equal(got, x.want) {
			t.Errorf("%q with %q: got %q, want %q", x.argument, x.delimiter, got, x.want)
		}
	}
}

func TestRepeatedPlaylistLeavesRoomForTheSilence(t *testing.T) {
	for files, want := range map[int]int{1: musicRepeats, 2: musicRepeats, 3: 42, 127: 1} {
		list := esl.API("%s", make(playlist, files).repeated()).String()
		if got := strings.Count(list, music); got != want || !strings.HasSuffix(list, "!"+endlessSilence) {
			t.Errorf("%d files are played %d times, want %d", files, got, want)
		}
	}
}

func TestHeldPartyHearsThePhonesMusic(t *testing.T) {
	for service, name := range map[fsmpb.Service]string{fsmpb.Service_HOLD_CALL: temporaryMusic, fsmpb.Service_CONSULTATION_CALL: "hold_music"} {
		atMark(t, "inbound-hold", "talking", func(d *desk) {
			d.addToDump("101", variable+name+": a.wav&b") // a dump's long values are truncated
			d.setVariable("101", name, "a.wav&b.wav")
			d.setVariable("5559001", "hold_music", "other.wav")
			d.setVariable("5559001", "playback_delimiter", "&")
			if sent := d.ask(service, "102"); !strings.Contains(sent, "a.wav!b.wav") || !strings.Contains(sent, "file_string") {
				t.Errorf("%s: %s", service, sent)
			}
		})
	}
}

// A busy server reads a command byte by byte, and yields its processor after each.
func TestOrdinaryMusicNeedsNoQueryOfAChannel(t *testing.T) {
	for _, service := range []fsmpb.Service{fsmpb.Service_HOLD_CALL, fsmpb.Service_CONSULTATION_CALL} {
		for _, x := range []struct{ own, global, want string }{
			{"local_stream://own", "/music/global-1.wav", "local_stream://own"},
			{"", "/music/global-1.wav", "/music/global-1.wav"},
			{"", "", defaultMusic},
		} {
			atMark(t, "inbound-hold", "talking", func(d *desk) {
				d.addToDump("101", variable+"hold_music: "+x.own)
				d.answers["global_getvar hold_music"] = x.global
				for _, name := range []string{temporaryMusic, "hold_music"} {
					d.setVariable("101", name, "queried.wav")
				}
				d.setVariable("5559001", "playback_delimiter", "/")
				if sent := d.ask(service, "102"); !strings.Contains(sent, x.want) {
					t.Errorf("%s with %v: %s", service, x, sent)
				}
			})
		}
	}
}
