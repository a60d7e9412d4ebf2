# Everything that a file may hold.
node {
  id             = "n1"
  site           = "east"
  data_dir       = "/var/lib/holdline"
  log_store      = "bolt"
  raft_listen    = ":7500"
  raft_advertise = "n1.example:7500"
  api_listen     = "127.0.0.1:7501"
  http_listen    = "127.0.0.1:7502"
  timing         = "lan"
  log_level      = "debug"
  log_format     = "text"
}

tls {
  cert = "/etc/holdline/n1.pem"
  key  = "/etc/holdline/n1.key"
  ca   = "/etc/holdline/ca.pem"
}

cluster {
  peer "n1" {
    address = "n1.example:7500"
  }
  peer "n2" {
    address = "n2.example:7500"
  }
  peer "n3" {
    address = "n3.example:7500"
  }
}

csta_listener "north" {
  address          = ":7410"
  switch           = "pbx"
  edition          = 5
  status_first     = false
  filter           = "true_passes"
  resume           = "snapshot"
  serve            = "any"
  scope            = "local"
  strangers        = "refuse"
  session_life     = "5m"
  heartbeat        = "0s"
  heartbeat_misses = 3
  max_clients      = 10
  max_per_address  = 5
  queue_records    = 500
  queue_bytes      = 1048576
  write_timeout    = "2s"
  tls {
    cert = "/etc/holdline/csta.pem"
    key  = "/etc/holdline/csta.key"
    ca   = "/etc/holdline/clients.pem"
  }
}

cisco_listener "apps" {
  address   = ":42027"
  switch    = "pbx"
  strangers = "serve"
  heartbeat = "1m"
}

ivr_listener "desk" {
  address         = ":7411"
  switch          = "pbx"
  strangers       = "serve"
  max_connections = 5000
  tls {
    cert = "/etc/holdline/ivr.pem"
    key  = "/etc/holdline/ivr.key"
    ca   = "/etc/holdline/clients.pem"
  }
}

sip_listener "phones" {
  address   = "10.0.0.1:5070"
  switch    = "pbx"
  pbxs      = ["10.0.2.5", "10.0.3.0/24"]
  registrar = "10.0.2.5:5060"
  tls {
    address = ":5071"
    cert    = "/etc/holdline/sip.pem"
    key     = "/etc/holdline/sip.key"
  }
}

sip_check {
  targets    = ["10.0.4.0/24"]
  time_limit = "1s"
  keep       = "30s"
}

client "tserver1" {
  addresses    = ["10.1.2.3", "10.2.0.0/16", "2001:db8::1"]
  certificates = ["ts1.example"]
  applications = ["TS1"]
  may          = ["monitor", "route"]
  dns          = ["1000", "0100-0199", "70*"]
}

switch "pbx" {
  protocol            = "csta"
  site                = "east"
  island              = "n9"
  peripheral_id       = 5000
  edition             = 3
  filter              = "true_passes"
  association         = "explicit"
  application         = "acd"
  session             = "90s"
  standby             = "cold"
  monitor_release     = "0s"
  requests_per_second = 0
  request_timeout     = "1500ms"
  connect_timeout     = "2s"
  reconnect_max       = "30s"
  keepalive           = "15s"
  keepalive_misses    = 1
  resync_rate         = 7
  spares              = 2
  failback            = "manual"
  failback_after      = "90s"
  restart_delay       = "7s"
  call_gap            = "100ms"
  device_gap          = "200ms"
  linger              = "forever"
  stuck_calls         = "ignore"

  link "a" {
    address  = "10.9.0.1:1040"
    priority = 1
  }
  link "b" {
    address  = "[2001:db8::9]:1040"
    priority = 2
    disabled = true
    keepalive        = "3s"
    keepalive_misses = 4
  }

  dn "1000" {
    aliases       = ["+4930123400", "sip:1000@example.net"]
    service_from  = "client"
    owner_clients = ["tserver1"]
    site          = "east"
  }
  dn "9000" {
    kind          = "route_point"
    default_route = "1000"
    further_routes = ["0101", "0100"]
    dialled_as     = ["west:89000"]
  }
  dn_range {
    from         = "0100"
    to           = "0199"
    kind         = "acd"
    service_from  = "client"
    owner_clients = ["tserver1"]
    site          = "west"
  }
}

limits {
  entry_bytes          = 65536
  feed_records         = 5000
  feed_bytes           = 4294967296
  sessions             = 12
  monitors_per_session = 34
  intents              = 56
  call_data_bytes      = 1024
  call_records         = 2000
  handshakes_pending   = 8
}

timers {
  tombstone          = "90s"
  unclaimed_monitors = "45s"
  request            = "20s"
  stuck_alerting     = "30s"
  stuck_queued       = "5m"
  stuck_held         = "6m"
  stuck_connected    = "2h"
  route_reply        = "250ms"
  call_retention     = "720h"
}

alarms {
  syslog    = "tls://syslog.example:6514"
  syslog_ca = "/etc/holdline/syslog-ca.pem"
  facility  = "local3"
}
