package tserver

import (
	"fmt"
	"time"
)

// Router routes the calls of a route point. It keeps nothing across links.
type Router struct {
	Point string
	// Choose is called for each RouteRequest.
	Choose func(caller string) Route
}

// Route is a router's decision.
type Route struct {
	To      string
	After   time.Duration // so long the caller waits
	Message string        // is played meanwhile, unless it is empty
}

// registerRetry is the time between a refused RouteRegister and the next.
const registerRetry = time.Second

// register sends RouteRegister until it succeeds. Here and in route, a failed write also ends the link's reader.
func (t *TServer) register(l *link) {
	_ = l.request("RouteRegister", "<routeingDevice>"+t.o.Router.Point+"</routeingDevice>", func(e *element) {
		if e.name() != "RouteRegisterResponse" {
			time.AfterFunc(registerRetry, func() { t.register(l) })
		}
	})
}

func (t *TServer) route(l *link, request *element) {
	if t.o.Router == nil {
		t.update(func() { t.fault("RouteRequest without a registration") })
		return
	}
	r := t.o.Router.Choose(request.at("callingDevice", "deviceIdentifier").text())
	if r.Message != "" {
		_ = l.request("PlayMessage", fmt.Sprintf("<messageToBePlayed>%s</messageToBePlayed><overConnection><callID>%s</callID><deviceID>%s</deviceID></overConnection>",
			r.Message, request.at("routedCall", "callID").text(), t.o.Router.Point), nil)
	}
	time.AfterFunc(r.After, func() {
		_ = l.request("RouteSelect", fmt.Sprintf("<crossRefIdentifier>%s</crossRefIdentifier><routeRegisterReqID>%s</routeRegisterReqID><routeSelected>%s</routeSelected>",
			request.at("crossRefIdentifier").text(), request.at("routeRegisterReqID").text(), r.To), nil)
	})
}
