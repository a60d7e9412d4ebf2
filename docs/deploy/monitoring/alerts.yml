# Alerts for Prometheus; docs/guides/monitoring.md says how to use them. The numbers are starting
# points, not measurements of your network.
groups:
  - name: holdline
    rules:
      # The leader alone shows alarms: two minutes bridge a change of it.
      - alert: HoldlineUnhealthy
        expr: max by (job, name, object) (last_over_time(holdline_alarm{health="unhealthy"}[2m])) == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.name }} {{ $labels.object }}: something isn't served"
          description: linkctl alarms says what it is and what to do.
      - alert: HoldlineDegraded
        expr: max by (job, name, object) (last_over_time(holdline_alarm{health="degraded"}[2m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.name }} {{ $labels.object }}: all is served, something that should be there is missing"
          description: It can wait for the morning, not for the next fault. linkctl alarms says what it is and what to do.

      # What no alarm can tell, as nobody is there to raise it.
      - alert: HoldlineNodeDown
        expr: up{job=~"holdline.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} doesn't answer"
          description: Start linkd there, or open port 7600. Three nodes bear the loss of one.
      - alert: HoldlineNobodyLeads
        expr: (sum by (job) (holdline_leading) or sum by (job) (up{job=~"holdline.*"})) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: T-Servers are told nothing, and the switch is asked for nothing"
          description: Two of three nodes must run and reach each other on port 7400. linkctl status says which don't.

      # What comes before trouble.
      - alert: HoldlineLeaderChanges
        expr: sum by (job) (increase(raft_state_leader_total[1h])) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the leader changed {{ $value | printf \"%.0f\" }} times in an hour"
          description: Slow disks, a bad network, or a timing that is too tight for it. linkctl failover show has the reason of the last one.
      - alert: HoldlineSlowCommits
        expr: histogram_quantile(0.99, rate(raft_commit_seconds_bucket[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: T-Servers hear events {{ $value | humanizeDuration }} late"
          description: Look at the disks and at the time between the nodes (raft_append_entries_seconds).
      - alert: HoldlineSlowDisk
        expr: histogram_quantile(0.99, rate(holdline_store_write_seconds_bucket[5m])) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: a write to the disk takes {{ $value | humanizeDuration }}"
          description: A node whose disk hangs ends, so that another one can lead. Find out what else writes there.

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
          description: linkctl links shows how long answers take.
      - alert: HoldlineEventsLost
        expr: increase(holdline_csta_client_events_lost_total[1h]) > 0 or increase(holdline_cisco_client_events_lost_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.listener }}: a client was told that it missed events"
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
          description: A client without its rights, or somebody who tries. The node's log has the address.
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
          summary: "{{ $labels.listener }}: what came in could not be read, {{ $labels.reason }}"
          description: A scanner, or a client with the wrong settings. The node's log has the address.
