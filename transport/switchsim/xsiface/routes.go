package xsiface

import (
	"net/url"
	"slices"
	"strings"
)

const (
	async   = "/com.broadsoft.async/com.broadsoft.xsi-events/v2.0/"
	events  = "/com.broadsoft.xsi-events/v2.0/"
	actions = "/com.broadsoft.xsi-actions/v2.0/"
)

// routes are all requests, by base, method and path; the first that fits counts. In a path "*" is one segment that isn't
// empty, "?" any one, and "|" stands between choices. A service without a name has that of the last segment.
var routes = []struct {
	base, method, path, name string
	serve                    service
}{
	{async, "POST", "channel", "", serveOpenChannel},
	{async, "DELETE", "channel/*", "deletechannel", withChannel(serveDeleteChannel)},

	{events, "PUT", "channel/?/heartbeat", "", withChannel(serveHeartbeat)}, // a client that lost its ID is answered with 404
	{events, "POST", "channel/eventresponse", "", serveEventResponse},
	{events, "PUT", "channel/*", "refreshchannel", withChannel(serveRefreshChannel)},
	{events, "DELETE", "channel/*", "deletechannel", withChannel(serveDeleteChannel)},
	{events, "GET", "channelset/*", "channelset", serveChannelSet},
	{events, "GET", "subscription", "subscriptions", serveSubscriptions},
	{events, "GET", "subscription/*", "subscription", withSubscription(serveSubscription)},
	{events, "PUT", "subscription/*", "refresh", withSubscription(serveRefresh)},
	{events, "DELETE", "subscription/*", "unsubscribe", withSubscription(serveUnsubscribe)},
	{events, "GET", "versions", "", serveVersions},
	{events, "POST", "system", "subscribe", serveSubscribe},
	{events, "POST", "user|serviceprovider|enterprise/*", "subscribe", serveSubscribe},
	{events, "POST", "user|User/*/subscription", "subscribe", serveSubscribe}, // the legacy forms
	{events, "POST", "serviceprovider|enterprise/*/group/*", "subscribe", serveSubscribe},

	{actions, "GET", "system/services/RoutePoint/ApplicationController/*", "applicationcontroller", serveController},
	{actions, "PUT", "system/services/RoutePoint/ApplicationController/*", "applicationcontroller", serveSetController},
	{actions, "PUT", "user/*/services/CallCenter", "", withUser(serveSetAgent)},
	{actions, "PUT", "user/*/services/" + features, "", withUser(serveSetFeature)},
	{actions, "GET", "user/*/services/" + features, "", withUser(serveFeature)},

	{actions, "PUT", "user/*/services/HotelingGuest", "", withUser(serveHotelingGuest)},

	{actions, "GET", "routepoint/*/calls", "routepointcalls", serveQueue},
	{actions, "PUT", "routepoint/*/calls/*/Distribute", "", withWaitingEntry(serveDistribute)},
	{actions, "PUT", "routepoint/*/calls/*/BlindTransfer", "", withEntry(serveRouteTransfer)},
	{actions, "PUT", "routepoint/*/calls/*/Fail", "", withWaitingEntry(serveFail)},
	{actions, "PUT", "routepoint/*/calls/*/PlayBusy|PlayMusicOnHold|PlayRingback|PlaySilence|PlayTreatment", "", withWaitingEntry(servePlay)},
	{actions, "DELETE", "routepoint|callcenter/*/calls/*", "release", withEntry(serveReleaseEntry)},
	{actions, "GET", "callcenter/*/calls", "callcentercalls", serveQueue},
	{actions, "PUT", "callcenter/*/calls/*/BlindTransfer", "", withEntry(serveQueueTransfer)},

	{actions, "POST", "user/*/calls/SilentMonitor|DirectedCallPickupBargeIn|CoachAgent", "", withUser(serveListen)},
	{actions, "POST", "user/*/calls/Conference", "", serveConfer},
	{actions, "GET", "user/*/calls/Conference", "conference", withConference(serveConference)},
	{actions, "DELETE", "user/*/calls/Conference", "endconference", withConference(serveEndConference)},
	{actions, "PUT", "user/*/calls/Conference/Hold", "conferenceHold", withConference(serveHoldConference)},
	{actions, "PUT", "user/*/calls/Conference/Talk", "conferenceTalk", withConference(serveTalkConference)},
	{actions, "PUT", "user/*/calls/Conference/Mute", "conferenceMute", withConference(serveMuteConference)},
	{actions, "PUT", "user/*/calls/Conference/Unmute", "conferenceUnmute", withConference(serveMuteConference)},
	{actions, "PUT", "user/*/calls/Conference/*", "addtoconference", withConference(serveAddToConference)},
	{actions, "PUT", "user/*/calls/Conference/*/Mute|Deaf", "", serveNotSimulated},

	{actions, "GET", "user/*/calls", "", withUser(serveCalls)},
	{actions, "GET", "user/*/calls/HookStatus", "", withUser(serveHookStatus)},
	{actions, "GET", "user/*/calls/*", "call", withUser(serveCall)},
	{actions, "POST", "user/*/calls/new", "", withUser(serveNewCall)},
	{actions, "POST", "user/*/calls/*", "", serveNotSimulated},
	{actions, "DELETE", "user/*/calls/*", "release", withCall(serveRelease)},
	{actions, "PUT", "user/*/calls/*/ConsultTransfer/*", "ConsultTransfer", withUser(serveConsultTransfer)},
	{actions, "PUT", "user/*/calls/*/Talk", "", withCall(serveTalk)},
	{actions, "PUT", "user/*/calls/*/Hold", "", withCall(serveHold)},
	{actions, "PUT", "user/*/calls/*/Reconnect", "", withCall(serveReconnect)},
	{actions, "PUT", "user/*/calls/*/BlindTransfer|MuteTransfer", "", withCall(serveBlindTransfer)},
	{actions, "PUT", "user/*/calls/*/TransmitDTMF", "", withCall(serveDTMF)},
	{actions, "PUT", "user/*/calls/*/Record|PauseRecording|ResumeRecording|StopRecording", "", withCall(serveRecording)},
	{actions, "PUT", "user/*/calls/*/VmTransfer|Park|GroupCallPark", "", serveNotSimulated},
}

const features = "DoNotDisturb|CallForwardingAlways|CallForwardingBusy|CallForwardingNoAnswer"

// route names the service that a request is for, and returns what carries it out, nil if there is none.
func (q *request) route() service {
	q.service = "unknown"
	for _, r := range routes {
		rest, found := strings.CutPrefix(q.http.URL.EscapedPath(), r.base)
		if !found || r.method != q.http.Method {
			continue
		}
		path := strings.Split(rest, "/")
		for i, segment := range path {
			path[i], _ = url.PathUnescape(segment) // an escaped path can be unescaped
		}
		if fits(path, strings.Split(r.path, "/")) {
			q.path, q.service = path, r.name
			if r.name == "" {
				q.service = path[len(path)-1]
			}
			return r.serve
		}
	}
	return nil
}

func fits(path, pattern []string) bool {
	if len(path) != len(pattern) {
		return false
	}
	for i, p := range pattern {
		if p != "?" && (p != "*" || path[i] == "") && !slices.Contains(strings.Split(p, "|"), path[i]) {
			return false
		}
	}
	return true
}

// serveNotSimulated refuses actions of the interface in order.
func serveNotSimulated(q *request) error { return forbidden(q.service + " is not available.") }
