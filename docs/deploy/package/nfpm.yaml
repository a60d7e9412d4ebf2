# What is in the deb and rpm; make dist sets ARCH and VERSION.
name: holdline
arch: ${ARCH}
version: ${VERSION}
section: net
maintainer: The Holdline Authors
license: Apache-2.0
description: |
  High availability for CTI links
  A Raft cluster between a telephony switch (CSTA, Asterisk, FreeSWITCH or BroadWorks) and
  its CTI clients. It replicates calls, agents and monitors, so that clients keep
  their call IDs when a node or link fails. Events can still be duplicated or
  lost: see /usr/share/doc/holdline/docs/reference/guarantees.md.

contents:
  - src: dist/${ARCH}/linkd
    dst: /usr/bin/linkd
    expand: true
  - src: dist/${ARCH}/linkctl
    dst: /usr/bin/linkctl
    expand: true
  - src: docs/deploy/package/holdline.service
    dst: /usr/lib/systemd/system/holdline.service
  - src: docs/deploy/package/holdline-archive.service
    dst: /usr/lib/systemd/system/holdline-archive.service
  - src: dist/holdline@.service
    dst: /usr/lib/systemd/system/holdline@.service
  - src: docs/deploy/package/needrestart.conf
    dst: /etc/needrestart/conf.d/holdline.conf
    type: config|noreplace
  - src: dist/man/linkd.8.gz
    dst: /usr/share/man/man8/linkd.8.gz
  - src: dist/man/linkctl.1.gz
    dst: /usr/share/man/man1/linkctl.1.gz
  - dst: /etc/holdline # for linkd.hcl and the cluster's secret
    type: dir
    file_info:
      mode: 0750
  - src: dist/.doc # messages cite its pages as docs/...
    dst: /usr/share/doc/holdline
    type: tree
  - dst: /usr/share/doc/holdline/examples # an rpm removes only the folders that it names
    type: dir
  - dst: /usr/share/doc/holdline/monitoring
    type: dir
  - src: docs/example/
    dst: /usr/share/doc/holdline/examples
  - src: docs/deploy/asterisk/holdline.conf
    dst: /usr/share/doc/holdline/examples/holdline.conf
  - src: docs/deploy/monitoring/alerts.yml
    dst: /usr/share/doc/holdline/monitoring/alerts.yml
  - src: docs/deploy/monitoring/alertmanager.yml
    dst: /usr/share/doc/holdline/monitoring/alertmanager.yml
  - src: docs/deploy/monitoring/grafana.json
    dst: /usr/share/doc/holdline/monitoring/grafana.json
  - src: LICENSE
    dst: /usr/share/doc/holdline/copyright
  - src: dist/${ARCH}/THIRD_PARTY_NOTICES
    dst: /usr/share/doc/holdline/THIRD_PARTY_NOTICES
    expand: true
  - src: dist/completion/bash
    dst: /usr/share/bash-completion/completions/linkctl
  - src: dist/completion/zsh
    dst: /usr/share/zsh/vendor-completions/_linkctl
    packager: deb
  - src: dist/completion/zsh
    dst: /usr/share/zsh/site-functions/_linkctl
    packager: rpm
  - src: dist/completion/fish
    dst: /usr/share/fish/vendor_completions.d/linkctl.fish

scripts:
  postinstall: docs/deploy/package/installed.sh
  preremove: docs/deploy/package/removing.sh
  postremove: docs/deploy/package/removed.sh

overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [shadow-utils]
