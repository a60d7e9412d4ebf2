# Alerts for Prometheus; docs/guides/monitoring.md says how to use them. The numbers are starting
# points, not measurements of your network.
groups:
  - name: holdline
    interval: 15s
    rules:
      # The critical alerts wake someone. Each stays silent while another one explains it, so that one
      # cause sends one page. Only the leader exports alarms, so last_over_time bridges a failover.
      - alert: HoldlineNobodyLeads
        expr: (sum by (job) (holdline_leading) or sum by (job) (up{job=~"holdline.*"})) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: no leader, so no events or requests are forwarded"
          description: Two of three nodes must run and reach each other on port 7400. linkctl status shows which paths fail.
      # During a rolling restart, a switch's only client gets 90 s to return to its edge. After a switch's
      # outage, its clients get 4 minutes.
      - alert: HoldlineUnhealthy
        expr: |
          max by (job, name, object) (last_over_time(holdline_alarm{health="unhealthy", name!~"no_leader|no_majority"}[2m])) == 1
          unless on (job) last_over_time(ALERTS{alertname="HoldlineNobodyLeads", alertstate="firing"}[4m])
          unless on (job, name, object) (
            last_over_time(holdline_alarm{name="clients_unserved"}[2m])
            and on (job) changes(process_start_time_seconds[15m]) > 0
            unless on (job, object) count_over_time(max by (job, object) (holdline_alarm{name="clients_unserved"})[5m:15s]) > 6)
          unless on (job, name, object) (
            last_over_time(holdline_alarm{name="clients_unserved"}[2m])
            and on (job, object) last_over_time(holdline_alarm{name="switch_out_of_service"}[4m]))
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.name }} {{ $labels.object }}: service is affected"
          description: linkctl alarms shows the cause and the remedy.
      # The gauge falls as soon as a restarted node is back, but its alarm lasts longer.
      - alert: HoldlineSiteLost
        expr: |
          max by (job, site) (holdline_site_cut_off and on (job, instance) max_over_time(holdline_leading[30s]) == 1) == 1
          and on (job, site) label_replace(last_over_time(holdline_alarm{name="site_cut_off"}[2m]), "site", "$1", "object", "(.*)")
          unless on (job) last_over_time(holdline_alarm{name=~"switch_out_of_service|clients_unserved"}[2m])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: site {{ $labels.site }} is down or partitioned"
          description: linkctl status lists the consequences, and linkctl gaps any lost events.
      - alert: HoldlineProtectionLost
        expr: |
          max by (job) (last_over_time(holdline_alarm{name="protection_lost"}[2m])) == 1
          unless on (job) last_over_time(holdline_alarm{name=~"site_cut_off|clients_unserved|disk_stalled"}[3m])
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: the next failure can lose events"
          description: linkctl status names that failure and the remedy.
      # A lost site explains only the gaps of its first minutes.
      - alert: HoldlineGap
        expr: |
          max by (job, object) (last_over_time(holdline_alarm{name="events_lost"}[2m])) == 1
          unless on (job, object) last_over_time(holdline_alarm{health="unhealthy", name!="clients_unserved"}[5m])
          unless on (job, object) last_over_time(ALERTS{alertname="HoldlineUnhealthy", alertstate="firing"}[5m])
          unless on (job) last_over_time(ALERTS{alertname="HoldlineNobodyLeads", alertstate="firing"}[5m])
          unless on (job) (
            (ALERTS{alertname="HoldlineSiteLost"} or last_over_time(ALERTS{alertname="HoldlineSiteLost", alertstate="firing"}[5m]))
            unless on (job) ALERTS{alertname="HoldlineSiteLost"} offset 5m)
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: events of switch {{ $labels.object }} may have been lost"
          description: linkctl gaps shows the period and its cause.

      # The warnings can wait for the morning.
      - alert: HoldlineDegraded
        expr: max by (job, name, object) (last_over_time(holdline_alarm{health="degraded", name!~"events_lost|protection_lost"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.name }} {{ $labels.object }}: service continues, but the cluster is degraded"
          description: Not urgent, but fix it before the next failure. linkctl alarms shows the cause and the remedy.
      - alert: HoldlineNodeDown
        expr: up{job=~"holdline.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          description: Start linkd there, or open port 7600. Three nodes tolerate the loss of one.

      # Early signs of trouble. A rolling restart moves leadership too, but only by planned switchovers.
      - alert: HoldlineLeaderChanges
        expr: |
          sum by (job) (increase(raft_state_leader_total[1h])) > 3
          unless on (job) (
            changes(process_start_time_seconds[1h]) > 0
            unless on (job) holdline_failover_step_seconds_count{kind=~"crash|silence"} > 0)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the leader changed {{ $value | printf \"%.0f\" }} times in an hour"
          description: Slow disks, a bad network, or a timing profile that is too tight. linkctl failover list gives the cause of each change.
      - alert: HoldlineSlowCommits
        expr: histogram_quantile(0.99, rate(raft_commit_seconds_bucket[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: clients receive events {{ $value | humanizeDuration }} late"
          description: Check the disks and the latency between the nodes (raft_append_entries_seconds).
      - alert: HoldlineSlowDisk
        expr: histogram_quantile(0.99, rate(holdline_store_write_seconds_bucket[5m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: a write to the disk takes {{ $value | humanizeDuration }}"
          description: A leader with a slow disk exits if a healthier node can lead. Check for other load on the disk.

      # Errors that clients and the switch see. A series starts with its first event, which increase()
      # misses. So a counter is also compared with its last sample from over 5 minutes ago, which
      # bridges failed scrapes. Without such a sample, or after a restart, its whole value counts.
      - alert: HoldlineSwitchDoesNotAnswer
        expr: |
          increase(holdline_link_requests_total{outcome="timeout"}[5m]) > 5
          or (holdline_link_requests_total{outcome="timeout"} - last_over_time(holdline_link_requests_total{outcome="timeout"}[1d] offset 5m) >= 0
            or holdline_link_requests_total{outcome="timeout"}) > 5
        labels:
          severity: warning
        annotations:
          summary: "link {{ $labels.link }}: the switch left {{ $value | printf \"%.0f\" }} requests unanswered in 5 minutes"
          description: linkctl links shows the round-trip time.
      - alert: HoldlineEventsLost
        expr: increase(holdline_csta_client_events_lost_total[1h]) > 0 or increase(holdline_cisco_client_events_lost_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.listener }}: a client received messagesLost"
          description: It was too slow or away for too long, and took snapshots instead. linkctl sessions shows how far each is behind.
      - alert: HoldlineRequestsRefused
        expr: |
          increase(holdline_csta_client_refused_total[5m]) > 0
          or (holdline_csta_client_refused_total - last_over_time(holdline_csta_client_refused_total[1d] offset 5m) >= 0
            or holdline_csta_client_refused_total) > 0
          or increase(holdline_cisco_client_refused_total[5m]) > 0
          or (holdline_cisco_client_refused_total - last_over_time(holdline_cisco_client_refused_total[1d] offset 5m) >= 0
            or holdline_cisco_client_refused_total) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.listener }}: requests were refused, {{ $labels.reason }}"
          description: A client lacks a right, or is not authorised. The node's log has the address.
      - alert: HoldlineBadInput
        expr: |
          increase(holdline_csta_client_bad_input_total[5m]) > 10
          or (holdline_csta_client_bad_input_total - last_over_time(holdline_csta_client_bad_input_total[1d] offset 5m) >= 0
            or holdline_csta_client_bad_input_total) > 10
          or increase(holdline_cisco_client_bad_input_total[5m]) > 10
          or (holdline_cisco_client_bad_input_total - last_over_time(holdline_cisco_client_bad_input_total[1d] offset 5m) >= 0
            or holdline_cisco_client_bad_input_total) > 10
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.listener }}: unreadable input, {{ $labels.reason }}"
          description: A scanner, or a client with the wrong settings. The node's log has the address.
