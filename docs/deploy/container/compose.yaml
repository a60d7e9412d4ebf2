# Three nodes and a simulated switch on one host, to try. After make dist:
#
#   docker compose --file docs/deploy/container/compose.yaml up
#   docker compose --file docs/deploy/container/compose.yaml exec n1 linkctl status
#
# A T-Server on this host finds the nodes at ports 7701 to 7703, as those of linkd dev. What
# the nodes know is gone with docker compose down.
name: holdline

x-image: &image
  image: holdline
  build:
    context: ../../../dist
    dockerfile: ../docs/deploy/container/Containerfile

x-node: &node
  <<: *image
  volumes: ["./linkd.hcl:/etc/holdline/linkd.hcl:ro"]
  restart: unless-stopped
  stop_grace_period: 6m # a leader first waits for a standby

services:
  n1:
    <<: *node
    environment: {HOLDLINE_NODE: n1}
    ports: ["127.0.0.1:7701:1040", "127.0.0.1:7500:7500"]
  n2:
    <<: *node
    environment: {HOLDLINE_NODE: n2}
    ports: ["127.0.0.1:7702:1040"]
  n3:
    <<: *node
    environment: {HOLDLINE_NODE: n3}
    ports: ["127.0.0.1:7703:1040"]
  switch:
    <<: *image
    entrypoint: [/usr/bin/switchsim, --listen, ":1040", --listen, ":1041"]
