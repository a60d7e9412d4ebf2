package cstalink

import (
	"encoding/hex"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestDevicesWithOneCrossReferenceShareIt(t *testing.T) {
	event := func(device string) string {
		return fmt.Sprintf(`feature:{type:DO_NOT_DISTURB via:%q device:"1000" on:true}`, device)
	}
	linked(t, func(o *Options) { o.Keepalive = 0 }, func(f *fake, c *Conn, s *sink) {
		watch(f, c, s, "17", "5")
		watch(f, c, s, "1000", "5")
		f.event(dndEvent)
		want(t, s.told(), event("17"), event("1000"))

		c.StopMonitor("17", func() {})
		f.quiet(time.Second)
		f.event(dndEvent)
		want(t, s.told(), `monitor:{device:"17"}`, event("1000"))

		watch(f, c, s, "17", "5")
		f.say("0011", `<MonitorStop NS><monitorCrossRefID>5</monitorCrossRefID></MonitorStop>`)
		f.expect(`<MonitorStopResponse NS/>`)
		want(t, s.told(), `monitor:{device:"1000" ended:true}`, `monitor:{device:"17" ended:true}`)
	})
}

func TestLinkedEscapeBelongsToTheAsker(t *testing.T) {
	c := &Conn{wire: &wire{o: Options{Settings: Settings{EscapeReplies: "asker"}}}}
	link := func(digits string) []string {
		c.frame, _ = hex.DecodeString(digits)
		return c.escapeLink("Escape")
	}
	c.handles.own(link("a214020101300f0201337e0aa108a406a40404020001"), []uint64{7})
	c.handles.own(link("a214020102300f0201337e0aa108a406a40404020002"), []uint64{8})
	for escape, owners := range map[string][]uint64{
		"a114020105020133300ca40aa3083006a00404020001":             {7},
		"a1800201060201333080a480a3083006a00404020002000000000000": {8},
		"a114020107020133300ca40aa3083006a00404020003":             nil,
		"a10d0201080201333005a403020101":                           nil,
	} {
		if got := c.handles.owners(link(escape)); !slices.Equal(got, owners) {
			t.Errorf("%s goes to %v, want %v", escape, got, owners)
		}
	}
}
