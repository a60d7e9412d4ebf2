# Of each node of compose.yaml, which says by HOLDLINE_NODE who it is.

node {
  data_dir   = "/var/lib/holdline/data"
  api_socket = "/var/lib/holdline/linkd.sock"
  insecure   = true # nobody else is in the containers' network; elsewhere set secret_file
}

cluster {
  peer "n1" {
    address = "n1:7400"
  }
  peer "n2" {
    address = "n2:7400"
  }
  peer "n3" {
    address = "n3:7400"
  }
}

csta_listener "tservers" {
  address = ":1040"
  switch  = "pbx"
  serve   = "any"
}

client "tserver" {
  addresses = ["0.0.0.0/0"] # whoever is on this host: for others the ports aren't open
}

switch "pbx" {
  relay       = true # clients receive the switch's own messages
  monitor_all = true # report calls even while no CTI client is connected

  link "a" {
    address  = "switch:1040"
    priority = 2
  }
  link "b" {
    address  = "switch:1041"
    priority = 1
  }

  dn_range {
    from = "1000"
    to   = "1019"
  }
  dn_range {
    from = "7000"
    to   = "7002"
    kind = "acd"
  }
  dn "6000" {
    kind          = "route_point"
    default_route = "7000"
  }
}
