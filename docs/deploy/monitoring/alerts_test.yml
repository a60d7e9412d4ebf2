# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: an alarm stays one alert while the leader changes, and says what it is about
    interval: 15s
    input_series:
      - series: holdline_alarm{job="holdline", instance="n1", name="link_lost", object="a", health="degraded"}
        values: 1x8 stale
      - series: holdline_alarm{job="holdline", instance="n2", name="link_lost", object="a", health="degraded"}
        values: _x12 1x8 stale
    alert_rule_test:
      - &lost
        eval_time: 165s # between the two
        alertname: HoldlineDegraded
        exp_alerts:
          - exp_labels: {severity: warning, job: holdline, name: link_lost, object: a}
            exp_annotations:
              summary: "link_lost a: service continues, but the cluster is degraded"
              description: Not urgent, but fix it before the next failure. linkctl alarms shows the cause and the remedy.
      - {<<: *lost, eval_time: 300s}
      - {eval_time: 300s, alertname: HoldlineUnhealthy}
      - {eval_time: 500s, alertname: HoldlineDegraded}

  - name: one node is down
    interval: 15s
    input_series:
      - {series: 'up{job="holdline-east", instance="n1"}', values: 0x20}
      - {series: 'up{job="holdline-east", instance="n2"}', values: 1x20}
      - {series: 'up{job="another", instance="x"}', values: 0x20}
      - {series: 'holdline_leading{job="holdline-east", instance="n2"}', values: 1x20}
    alert_rule_test:
      - eval_time: 3m
        alertname: HoldlineNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: holdline-east, instance: n1}
            exp_annotations:
              summary: n1 is unreachable
              description: Start linkd there, or open port 7600. Three nodes tolerate the loss of one.
      - {eval_time: 3m, alertname: HoldlineNobodyLeads}

  - name: nobody leads, be it that no node does or that none answers
    interval: 15s
    input_series:
      - {series: 'up{job="holdline-east", instance="n1"}', values: 1x20}
      - {series: 'holdline_leading{job="holdline-east", instance="n1"}', values: 0x20}
      - {series: 'up{job="holdline-west", instance="n1"}', values: 0x20}
    alert_rule_test:
      - eval_time: 2m
        alertname: HoldlineNobodyLeads
        exp_alerts:
          - exp_labels: {severity: critical, job: holdline-east}
            exp_annotations:
              summary: "holdline-east: no leader, so no events or requests are forwarded"
              description: Two of three nodes must run and reach each other on port 7400. linkctl status shows which paths fail.
          - exp_labels: {severity: critical, job: holdline-west}
            exp_annotations:
              summary: "holdline-west: no leader, so no events or requests are forwarded"
              description: Two of three nodes must run and reach each other on port 7400. linkctl status shows which paths fail.

  - name: slow commits
    interval: 15s
    input_series:
      - {series: 'raft_commit_seconds_bucket{job="holdline", instance="n1", le="0.1"}', values: 0+10x60}
      - {series: 'raft_commit_seconds_bucket{job="holdline", instance="n1", le="0.25"}', values: 0+20x60}
      - {series: 'raft_commit_seconds_bucket{job="holdline", instance="n1", le="+Inf"}', values: 0+20x60}
    alert_rule_test:
      - eval_time: 12m
        alertname: HoldlineSlowCommits
        exp_alerts:
          - exp_labels: {severity: warning, job: holdline, instance: n1}
            exp_annotations:
              summary: "n1: clients receive events 247ms late"
              description: Check the disks and the latency between the nodes (raft_append_entries_seconds).

  - name: the first requests that are refused since a node started
    interval: 15s
    input_series:
      - {series: 'holdline_csta_client_refused_total{job="holdline", instance="n1", listener="tservers", reason="scope"}', values: _x8 40x30}
    alert_rule_test:
      - eval_time: 3m
        alertname: HoldlineRequestsRefused
        exp_alerts:
          - exp_labels: {severity: warning, job: holdline, instance: n1, listener: tservers, reason: scope}
            exp_annotations:
              summary: "tservers: requests were refused, scope"
              description: A client lacks a right, or is not authorised. The node's log has the address.
      - {eval_time: 8m, alertname: HoldlineRequestsRefused}

  - name: failed scrapes do not make old counts new
    interval: 1m
    input_series:
      - {series: 'holdline_csta_client_refused_total{job="holdline", instance="n1", listener="t", reason="stranger"}', values: 3x19 stale 3x20}
      - {series: 'holdline_cisco_client_refused_total{job="holdline", instance="n1", listener="c", reason="stranger"}', values: 3x9 stale _x9 3x20}
      - {series: 'holdline_csta_client_bad_input_total{job="holdline", instance="n1", listener="t", reason="xml"}', values: 40x19 stale 40x20}
      - {series: 'holdline_cisco_client_bad_input_total{job="holdline", instance="n1", listener="c", reason="frame"}', values: 40x19 stale 42x20}
      - {series: 'holdline_link_requests_total{job="holdline", instance="n1", link="a", outcome="timeout"}', values: 40x19 stale 40x20}
    alert_rule_test:
      - {eval_time: 22m, alertname: HoldlineRequestsRefused}
      - {eval_time: 25m, alertname: HoldlineRequestsRefused}
      - {eval_time: 25m, alertname: HoldlineBadInput}
      - {eval_time: 25m, alertname: HoldlineSwitchDoesNotAnswer}

  - name: the first timeouts after a restart count although the series existed before
    interval: 1m
    input_series:
      - {series: 'holdline_link_requests_total{job="holdline", instance="n1", link="a", outcome="timeout"}', values: 40x9 stale _x9 7x20}
    alert_rule_test:
      - eval_time: 22m
        alertname: HoldlineSwitchDoesNotAnswer
        exp_alerts:
          - exp_labels: {severity: warning, job: holdline, instance: n1, link: a, outcome: timeout}
            exp_annotations:
              summary: "link a: the switch left 7 requests unanswered in 5 minutes"
              description: linkctl links shows the round-trip time.
      - {eval_time: 27m, alertname: HoldlineSwitchDoesNotAnswer}

  - name: a lost site is one page, even with a gap
    interval: 15s
    input_series:
      - {series: 'holdline_leading{job="holdline"}', values: 1x80}
      - {series: 'holdline_site_cut_off{job="holdline", site="east"}', values: 1x40 0x40}
      - {series: 'holdline_alarm{job="holdline", name="site_cut_off", object="east", health="degraded"}', values: _ 1x42 stale}
      - {series: 'holdline_alarm{job="holdline", name="no_leader", object="n1", health="unhealthy"}', values: 1x40 stale}
      - {series: 'holdline_alarm{job="holdline", name="events_lost", object="pbx", health="degraded"}', values: 1x4 stale}
      - {series: 'holdline_alarm{job="holdline", name="protection_lost", object="", health="degraded"}', values: _x6 1x38 stale}
    promql_expr_test:
      - expr: &pages count by (alertname) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineSiteLost"}', value: 1}]

  - name: a gap long after the loss of a site is another page
    interval: 15s
    input_series:
      - {series: 'holdline_leading{job="holdline"}', values: 1x80}
      - {series: 'holdline_site_cut_off{job="holdline", site="east"}', values: 1x80}
      - {series: 'holdline_alarm{job="holdline", name="site_cut_off", object="east", health="degraded"}', values: 1x80 stale}
      - {series: 'holdline_alarm{job="holdline", name="events_lost", object="pbx", health="degraded"}', values: _x40 1x4 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineSiteLost"}', value: 1}, {labels: '{alertname="HoldlineGap"}', value: 1}]

  - name: a quorum loss is one page, although a gap follows
    interval: 15s
    input_series:
      - {series: 'holdline_leading{job="holdline"}', values: 0x20 1x60}
      - {series: 'holdline_alarm{job="holdline", name="no_leader", object="n1", health="unhealthy"}', values: 1x20 stale}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x21 1x3 stale}
      - {series: 'holdline_alarm{job="holdline", name="events_lost", object="pbx", health="degraded"}', values: _x21 1x4 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineNobodyLeads"}', value: 1}]

  - name: a switch's outage is one page
    interval: 15s
    input_series:
      - {series: 'holdline_alarm{job="holdline", name="switch_out_of_service", object="pbx", health="unhealthy"}', values: 1x20 stale}
      - {series: 'holdline_alarm{job="holdline", name="events_lost", object="pbx", health="degraded"}', values: _x2 1x22 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineUnhealthy"}', value: 1}]

  - name: lost standbys are one page
    interval: 15s
    input_series:
      - {series: 'holdline_alarm{job="holdline", name="protection_lost", object="", health="degraded"}', values: 1x20 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineProtectionLost"}', value: 1}]

  - name: the restart of a site's only node is no page
    interval: 15s
    input_series:
      - {series: 'holdline_leading{job="holdline"}', values: 1x80}
      - {series: 'holdline_site_cut_off{job="holdline", site="east"}', values: 1x2 0x78}
      - {series: 'holdline_alarm{job="holdline", name="site_cut_off", object="east", health="degraded"}', values: 1x5 stale}
      - {series: 'holdline_alarm{job="holdline", name="no_leader", object="n1", health="unhealthy"}', values: _x2 1 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: []

  - name: the restart of the only client's edge is no page
    interval: 15s
    input_series:
      - {series: 'process_start_time_seconds{job="holdline"}', values: 1x4 2x76}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x8 1x4 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: []

  - name: a client that stays out after a restart is a page
    interval: 15s
    input_series:
      - {series: 'process_start_time_seconds{job="holdline"}', values: 1x4 2x76}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x8 1x20 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineUnhealthy"}', value: 1}]

  - name: a client's excused absence hides no gap
    interval: 15s
    input_series:
      - {series: 'process_start_time_seconds{job="holdline"}', values: 1x4 2x76}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x6 1x4 stale}
      - {series: 'holdline_alarm{job="holdline", name="events_lost", object="pbx", health="degraded"}', values: _x6 1x3 stale}
    promql_expr_test:
      - expr: *pages
        eval_time: 20m
        exp_samples: [{labels: '{alertname="HoldlineGap"}', value: 1}]

  - name: clients that return late after a switch's outage are no second page
    interval: 15s
    input_series:
      - {series: 'holdline_alarm{job="holdline", name="switch_out_of_service", object="pbx", health="unhealthy"}', values: 1x20 stale}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x21 1x4 stale}
    promql_expr_test:
      - expr: &causes count by (name) (last_over_time(ALERTS{severity="critical", alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: [{labels: '{name="switch_out_of_service"}', value: 1}]

  - name: clients that stay out after a switch's outage are a page
    interval: 15s
    input_series:
      - {series: 'holdline_alarm{job="holdline", name="switch_out_of_service", object="pbx", health="unhealthy"}', values: 1x20 stale}
      - {series: 'holdline_alarm{job="holdline", name="clients_unserved", object="pbx", health="unhealthy"}', values: _x21 1x40 stale}
    promql_expr_test:
      - expr: *causes
        eval_time: 20m
        exp_samples: [{labels: '{name="switch_out_of_service"}', value: 1}, {labels: '{name="clients_unserved"}', value: 1}]
