package main

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/eslface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// flags are the program's; most fill the options themselves.
func flags(o *switchsim.Options) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "protocol", Usage: "switch protocol: csta, xsi, ami or esl", Value: "csta"},
		&cli.StringSliceFlag{Name: "listen", Usage: "`ADDRESS` of a CTI port or XSP; repeat for each link", Value: cli.NewStringSlice("127.0.0.1:8800", "127.0.0.1:8801")},
		&cli.StringFlag{Name: "control", Usage: "`ADDRESS` of the HTTP API for state, faults and actions", Value: "127.0.0.1:8890"},
		&cli.Uint64Flag{Name: "seed", Destination: &o.Seed, Usage: "random seed for the simulated traffic", Value: 1},
		&cli.IntFlag{Name: "agents", Destination: &o.Agents, Usage: "number of stations with an agent", Value: 20},
		&cli.IntFlag{Name: "queues", Destination: &o.Queues, Usage: "number of ACD queues", Value: 3},
		&cli.IntFlag{Name: "route-points", Destination: &o.RoutePoints, Usage: "number of route points", Value: 2},
		&cli.IntFlag{Name: "manual", Destination: &o.Manual, Usage: "number of stations controlled only by requests and POST /do", Value: 20},
		&cli.Float64Flag{Name: "rate", Destination: &o.Rate, Usage: "new calls per second", Value: 1},
		&cli.Float64Flag{Name: "speed", Destination: &o.Speed, Usage: "speed-up factor for simulated activity; 0 = fast enough to carry the rate"},
		&cli.StringFlag{Name: "vendor", Usage: "`PRODUCT` whose encoding, edition and behaviour the CSTA switch imitates: " + strings.Join(cstaface.Products(), ", ")},
		&cli.BoolFlag{Name: "call-records", Destination: &o.CSTA.Vendor.CallRecords, Usage: "serve StartCDRTransmission, in XML"},
		&cli.StringFlag{Name: "encoding", Usage: "CSTA encoding: xml or ber", Value: "xml"},
		&cli.StringFlag{Name: "framing", Usage: "BER framing: length, hipath or none", Value: string(cstaber.FramingLength)},
		&cli.BoolFlag{Name: "device-numbers", Usage: "in BER, identify devices by integers"},
		&cli.StringFlag{Name: "ber-login", Usage: "`NAME:PASSWORD` that a BER association must present"},
		&cli.IntFlag{Name: "edition", Destination: &o.CSTA.Edition, Usage: "newest edition of ECMA-323, 3 to 6", Value: 6},
		&cli.BoolFlag{Name: "client-first", Destination: &o.CSTA.ClientFirst, Usage: "wait for the client's first message instead of sending SystemStatus"},
		&cli.BoolFlag{Name: "invert-filter", Destination: &o.CSTA.InvertFilter, Usage: "true in a monitor filter means \"send the event\""},
		&cli.BoolFlag{Name: "connectors", Destination: &o.CSTA.Connectors, Usage: "make each link a stand-in for a Genesys CSTA Connector"},
		&cli.BoolFlag{Name: "no-linkage", Destination: &o.CSTA.NoLinkage, Usage: "send no callLinkageData"},
		&cli.BoolFlag{Name: "late-responses", Destination: &o.CSTA.LateResponses, Usage: "send a response after the events that its request caused"},
		&cli.StringFlag{Name: "status-request", Destination: (*string)(&o.CSTA.StatusRequest), Usage: "handling of RequestSystemStatus: answered, refused or ignored", Value: string(cstaface.StatusAnswered)},
		&cli.StringFlag{Name: "rename", Destination: (*string)(&o.CSTA.Rename), Usage: "call IDs on the second link: off, distinct or swapped", Value: string(host.RenameOff)},
		&cli.StringFlag{Name: "numbering", Destination: (*string)(&o.CSTA.Numbering), Usage: "numbering of CSTA call IDs: model (the simulator's own), counted (from 1 after a restart) or lowest (the lowest free number)", Value: string(cstaface.NumberingModel)},
		&cli.StringFlag{Name: "merge-id", Destination: (*string)(&o.MergeID), Usage: "call ID that a transfer keeps: alternate, primary or secondary", Value: string(model.MergeAlternate)},
		&cli.BoolFlag{Name: "keep-caller", Destination: &o.Habits.KeepCaller, Usage: "keep reporting the transferring device as the caller"},
		&cli.BoolFlag{Name: "callee-first", Destination: &o.Habits.CalleeFirst, Usage: "report a call to the called device's monitor first"},
		&cli.BoolFlag{Name: "callers-connection", Destination: &o.Habits.CallersConnection, Usage: "name the caller's connection in Delivered and Established"},
		&cli.BoolFlag{Name: "trunk-connections", Destination: &o.Habits.TrunkConnections, Usage: "identify external parties' connections by trunk"},
		&cli.BoolFlag{Name: "reuse-ids", Destination: &o.Habits.ReuseIDs, Usage: "reuse the IDs of calls that have just ended"},
		&cli.BoolFlag{Name: "hide-callers", Destination: &o.Habits.HideCallers, Usage: "withhold the number (ANI) of external callers"},
		&cli.BoolFlag{Name: "extras", Destination: &o.CSTA.Variety.Extras, Usage: "add vendor elements that differ per monitor, vendor events, repeated events and a vendor service"},
		&cli.BoolFlag{Name: "stamps", Destination: &o.CSTA.Variety.Stamps, Usage: "add private data to events that differs per association"},
		&cli.DurationFlag{Name: "link-lag", Destination: &o.CSTA.Variety.LinkLag, Usage: "extra delay of the messages on every second association"},
		&cli.DurationFlag{Name: "monitor-lag", Destination: &o.CSTA.Variety.MonitorLag, Usage: "extra delay of the events of odd-numbered devices"},
		&cli.DurationFlag{Name: "late-monitors", Destination: &o.CSTA.Variety.LateMonitors, Usage: "extra delay of the events of every third station, so that responses overtake them"},
		&cli.IntFlag{Name: "max-device-monitors", Destination: &o.CSTA.MaxDeviceMonitors, Usage: "maximum monitors per device, over all associations; 0 = no limit"},
		&cli.IntFlag{Name: "max-total-monitors", Destination: &o.CSTA.MaxTotalMonitors, Usage: "maximum monitors, over all associations; 0 = no limit"},
		&cli.IntFlag{Name: "max-associations", Destination: &o.CSTA.MaxAssociations, Usage: "maximum associations per link; 0 = no limit"},
		&cli.IntFlag{Name: "segment-items", Destination: &o.CSTA.SegmentItems, Usage: "segment snapshots that have at least this many connections", Value: 50},
		&cli.DurationFlag{Name: "segment-gap", Destination: &o.CSTA.SegmentGap, Usage: "pause between two segments"},
		&cli.DurationFlag{Name: "keepalive", Destination: &o.CSTA.Keepalive, Usage: "idle time before the switch sends SystemStatus; negative = never", Value: 30 * time.Second},
		&cli.DurationFlag{Name: "reply-timeout", Destination: &o.CSTA.ReplyTimeout, Usage: "time limit for a router's RouteSelect", Value: 2 * time.Second},
		&cli.DurationFlag{Name: "route-wait", Destination: &o.RouteWait, Usage: "how long a call waits for a router at an Asterisk or BroadWorks route point; 0 = it takes the default route at once"},
		&cli.StringSliceFlag{Name: "ami-setup", Usage: "`NAME` of a non-default Asterisk configuration to simulate; may be repeated: " + strings.Join(amiface.SetupNames(), ", ")},
		&cli.BoolFlag{Name: "esl-threads", Destination: &o.ESL.Threads, Usage: "let the events of a FreeSWITCH channel change places, as on FusionPBX"},
		&cli.BoolFlag{Name: "esl-two-tenants", Destination: &o.ESL.TwoTenants, Usage: "add the FreeSWITCH tenant " + eslface.Neighbour + ", with the same numbers and calls"},
		&cli.BoolFlag{Name: "esl-no-callcenter", Destination: &o.ESL.NoCallcenter, Usage: "simulate a FreeSWITCH without mod_callcenter"},
		&cli.StringFlag{Name: "xsi-domain", Destination: &o.Xsi.Domain, Usage: "domain part of user IDs", Value: "pbx.example"},
		&cli.StringFlag{Name: "xsi-user-prefix", Destination: &o.Xsi.UserPrefix, Usage: "text before the number in user IDs, such as Desk_"},
		&cli.StringFlag{Name: "xsi-user", Destination: &o.Xsi.User, Usage: "user for Basic authentication", Value: "ctiadmin@pbx.example"},
		&cli.StringFlag{Name: "xsi-password", Destination: &o.Xsi.Password, Usage: "password for Basic authentication", Value: "secret"},
		&cli.StringFlag{Name: "xsi-token", Destination: &o.Xsi.Token, Usage: "token for Bearer authentication", Value: "token"},
		&cli.DurationFlag{Name: "xsi-event-timeout", Destination: &o.Xsi.EventTimeout, Usage: "close a stream after this time without a heartbeat", Value: 30 * time.Second},
		&cli.DurationFlag{Name: "xsi-ack-timeout", Destination: &o.Xsi.AckTimeout, Usage: "how long an event waits for its response", Value: 10 * time.Second},
		&cli.DurationFlag{Name: "xsi-hold", Destination: &o.Xsi.Hold, Usage: "how long an event is kept while no channel is open", Value: 30 * time.Second},
		&cli.IntFlag{Name: "xsi-expires", Destination: &o.Xsi.ChannelExpires, Usage: "lifetime granted to channels and subscriptions, in seconds", Value: 86400},
		&cli.Float64Flag{Name: "xsi-rate", Destination: &o.Xsi.Rate, Usage: "requests per second above which the response is 503; 0 = no limit"},
		&cli.IntFlag{Name: "xsi-release", Destination: &o.Xsi.Release, Usage: "major release of BroadWorks; before 23 there is no eventPackageList", Value: 24},
		&cli.BoolFlag{Name: "xsi-one-by-one", Destination: &o.Xsi.OneByOne, Usage: "send a user's next event only after the previous one is acknowledged"},
		&cli.BoolFlag{Name: "xsi-drop-refused", Destination: &o.Xsi.DropsRefused, Usage: "drop an event that a channel refuses"},
		&cli.BoolFlag{Name: "xsi-least-helpful", Destination: &o.Xsi.LeastHelpful, Usage: "ignore priorities, send each event only once, and delay each subscription differently"},
		&cli.IntFlag{Name: "xsi-max-subscriptions", Destination: &o.Xsi.MaxSubscriptions, Usage: "limit on the login's subscriptions", Value: 200000},
		&cli.StringFlag{Name: "xsi-cut", Destination: (*string)(&o.Xsi.Cut), Usage: "where HTTP chunks end in event streams: whole (between events) or anywhere", Value: string(host.CutWhole)},
		&cli.BoolFlag{Name: "json", Usage: "print the addresses as one line of JSON"},
		&cli.StringFlag{Name: "log-level", Usage: "trace, debug, info, warn or error, on standard error", Value: "warn"},
	}
}
