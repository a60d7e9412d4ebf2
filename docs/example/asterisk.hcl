# A node whose switch is an Asterisk or a FreePBX; see docs/guides/asterisk.md. On the other
# nodes of the cluster only id differs.

node {
  id       = "n1"
  data_dir = "/var/lib/holdline"
}
cluster {
  secret_file = "/etc/holdline/secret" # made by: linkctl secret new

  peer "n1" {
    address = "10.0.0.1:7400"
  }
}
csta_listener "cti" {
  address = ":1040"
  switch  = "pbx"
  serve   = "any"
}

client "tserver1" {
  addresses = ["10.0.1.11"]
}

switch "pbx" {
  protocol    = "asterisk"
  monitor_all = true # report calls even while no CTI client is connected

  asterisk {
    user          = "holdline"
    password_file = "/etc/holdline/asterisk.password" # mode 0600; or HOLDLINE_PASSWORD_PBX
    context       = "from-internal"                   # where the phones' own calls begin
  }
  link "ami" {
    address = "10.0.0.5:5038"
  }

  dn_range {
    from = "1000"
    to   = "1099"
  }
  dn "7000" {
    kind = "acd" # a queue
  }
}
