# /etc/holdline/linkd.hcl on the first host. On the other two, only id and site
# differ.

node {
  id       = "n1"                # n2 and n3 on the others; never change it
  site     = "east"
  data_dir = "/var/lib/holdline" # created with mode 0700
}

# The same on every node.
cluster {
  secret_file = "/etc/holdline/secret" # nodes authenticate each other with it
  peer "n1" {
    address = "10.0.0.1:7400"
  }
  peer "n2" {
    address = "10.0.0.2:7400"
  }
  peer "n3" {
    address = "10.0.0.3:7400"
  }
}

# Where T-Servers connect, on every node: one listener for each switch.
csta_listener "tservers" {
  address = ":1040"
  switch  = "pbx"
  serve   = "any"
}

# Only these clients are served. The blocks from here on seed a new cluster;
# change them later with linkctl apply.
client "tserver1" {
  addresses = ["10.0.1.11"]
}
client "tserver2" {
  addresses = ["10.0.1.12"]
}

switch "pbx" {
  relay       = true # clients receive the switch's own messages
  monitor_all = true # report calls even while no CTI client is connected

  link "a" {
    address  = "10.0.2.1:1040"
    priority = 2 # the highest working priority is used
    site     = "east"
  }
  link "b" {
    address  = "10.0.2.2:1040"
    priority = 1
    site     = "west"
  }

  dn_range {
    from = "1000"
    to   = "1999"
  }
  dn_range {
    from = "7000"
    to   = "7009"
    kind = "acd"
  }
  dn "9000" {
    kind          = "route_point"
    default_route = "7000"
  }
}
