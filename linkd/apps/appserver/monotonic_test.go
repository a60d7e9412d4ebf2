package appserver

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

func TestLaggingNodeNeverRespondsWithOlderState(t *testing.T) {
	inBubble(t, func(r *rig) {
		seen, _ := appevent.ParseCursor(r.send("GET /v1/calls").Header.Get(cursorHeader))
		header := func(c appevent.Cursor) string { return cursorHeader + ": " + c.String() }
		r.want(r.do("GET /v1/calls", header(seen)), "200")
		seen.Number++ // another node has the next event
		r.want(r.do("GET /v1/calls", header(seen)), "503", "behind")
		r.want(r.do("GET /v1/calls", header(appevent.Cursor{Origin: seen.Origin + 1, Number: seen.Number})), "200")
		r.want(r.do("GET /v1/calls", cursorHeader+": yesterday"), "400", cursorHeader)
		response := make(chan string)
		go func() { response <- r.do("GET /v1/calls", header(seen)) }()
		pass(time.Second)
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.want(<-response, "200", `"id":"1"`)
	})
}

func TestNodesListsTheListenersOfTheSwitch(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.want(r.do("GET /v1/nodes"), `200 {"node":"n1","listeners":[]}`)
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n2", Level: fsm.MaxLevel}}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "other", Protocol: "csta"}}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n2", Items: []*fsmpb.Subscription{
			{Switch: "pbx", Url: Options{}.PublicURL("10.0.0.2:8480")}, {Switch: "other", Url: "http://10.0.0.2:8481"},
			{Switch: "pbx", Url: Options{URL: "https://n2.example/"}.PublicURL("10.0.0.2:8482")},
		}}}})
		r.want(r.do("GET /v1/nodes"), `"listeners":[{"node":"n2","url":"http://10.0.0.2:8480"},{"node":"n2","url":"https://n2.example"}]`)
	})
}
