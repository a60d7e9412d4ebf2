package main

const description = `Simulates devices, agents and calls, and reports them to CTI clients over
CSTA XML (ECMA-323 Annex J framing, with or without ECMA-354 sessions), CSTA in
ASN.1 BER (--encoding ber), BroadWorks Xsi (Xsi-Events and Xsi-Actions over
HTTP), the Asterisk Manager Interface (user cti, secret secret) or FreeSWITCH's
event socket (password secret, domain pbx.example).

EXAMPLE

   switchsim --agents 200 --rate 50 --seed 7 &
   curl -s localhost:8890/truth | jq '.calls | length'
   curl -s -d '{"action": "inbound", "to": "1900"}' localhost:8890/do
   curl -s -d '{"action": "answer", "device": "1900"}' localhost:8890/do
   curl -s -d '{"link": 1, "seconds": 5}' localhost:8890/fault/hang

   switchsim --protocol xsi --agents 200 --rate 50 &
   curl -s -u ctiadmin@pbx.example:secret localhost:8800/com.broadsoft.xsi-actions/v2.0/user/1000@pbx.example/calls
   curl -s -d '{"server": 1, "notice": "resync"}' localhost:8890/fault/failover

NUMBERS

   1000 ...  stations with an agent    1900 ...  manually controlled stations
   6000 ...  route points              7000 ...  ACD queues
   +...      external parties; +1900... are manually controlled, +1555000... are busy

HTTP

   GET /truth, /events?since=N, /requests, /messages, /violations, /associations
   GET /xsi      the state in Xsi terms, with channels and subscriptions
   GET /ami      the state as Asterisk channels
   GET /esl      the connections that FreeSWITCH's channels show
   POST /traffic {"calls_per_second": 50}
   POST /do      {"action": A, "device": D, "to": D, "call": C, "other": C, ...}
      inbound offer accept offhook dialdigits dial answer hold retrieve consult
      alternate reconnect transfer conference transferto join bridge deflect clear
      clearcall digits record data private agent dnd forward service
   POST /fault/KIND
      crash        {"seconds": 2, "restart": false}
      restart      {"seconds": 2}
      recover      {"seconds": 2}   a FreeSWITCH crashes, and restores its bridged calls
      drop         {"link": 1, "association": 0, "orderly": false}
      refuse       {"link": 1, "seconds": 5}
      hang         {"link": 1, "seconds": 5}
      blackhole    {"link": 1, "association": 0}
      late         {"link": 1, "association": 0, "seconds": 5}
      lose         {"link": 1, "next": 5, "percent": 0}
      forget       {"calls": ["770001"], "count": 0}
      slow         {"services": ["MonitorStart"], "device": "1000", "delay_ms": 500, "answer_only": false}
      mute         {"services": ["MonitorStart"], "device": "1000", "execute": true, "count": 1}
      deny         {"link": 0, "services": ["MakeCall"], "device": "", "count": 1, "error": "operation/generic"}
      status       {"status": "overloadReached"}
      rename       {"rename": "distinct"}
      detach       {"link": 1, "seconds": 5}
      deafen       {"link": 1, "association": 0}
      stopmonitor  {"link": 1, "association": 0, "device": "1000"}
      stoprouter   {"link": 1, "association": 0, "device": "6000"}
      stopregister {"link": 1, "association": 0}
      stopsession  {"link": 1, "association": 0}
      grant        {"link": 1, "association": 0, "seconds": 15}   limit session timer resets
      clear        {}
   With --protocol ami there are crash, drop, refuse, detach, lose, slow, forget and clear only.
   Without CSTA, slow delays only the response.
   With --protocol xsi a link is an XSP, and there are also
      failover     {"server": 1, "notice": "resync", "percent": 0, "uncontrolled": 0}
                   notice is resync, unsolicited or none; percent of the calls are kept
      resync       {"device": "1000", "notice": "resync"}
      silence      {"link": 1}
      answer       {"link": 1, "services": ["heartbeat"], "status_code": 404,
                   "retry_after": 0, "seconds": 0, "percent": 0, "count": 0}
      token        {"token": "new"}   accept only this Bearer token
      password     {"token": "new"}   accept only this password
      subscriptionlimit {"count": 100}
      ratelimit    {"count": 50}
      notagent     {"device": "1000"}
      terminate    {"link": 1, "reason": "Expired"}
      forgetset    {"alive": false}
      forgetsubscription {"device": "1000", "count": 0}
      losenumbers  {"next": 5, "percent": 0}
      double       {"next": 5, "percent": 0}
      loseacks     {"next": 5, "percent": 0}
      differ       {"next": 5, "percent": 0}   subscriptions receive different copies of a call event
      farfirst     {"next": 5, "percent": 0}   report a transfer or a supervisor to the far ends first
      renumber     {"next": 5, "percent": 0}   a transferred or supervised call gets a new tracking ID
      nohold       {"next": 5, "percent": 0}   a new call leaves the active one active
      cut          {"cut": "anywhere"}

   Links are numbered from 1; 0 or no link means all links.`
