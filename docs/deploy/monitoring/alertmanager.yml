# Routes for the alerts of alerts.yml. Add your own pager and ticket system to the two receivers.
route:
  receiver: ticket
  group_by: [job]
  group_wait: 5m # the warnings of a node's restart end sooner
  routes:
    - receiver: page
      matchers: [severity="critical"]
      group_by: [job, alertname]
      group_wait: 5s # below the rules' interval: an alert that ends unsent would still silence HoldlineGap

# A page needs no ticket for its consequences.
inhibit_rules:
  - source_matchers: [severity="critical", alertname=~"Holdline.*"]
    target_matchers: [alertname=~"HoldlineDegraded|HoldlineNodeDown|HoldlineEventsLost"]
    equal: [job]

receivers:
  - name: page
  - name: ticket
