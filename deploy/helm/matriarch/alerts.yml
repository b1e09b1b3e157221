# Alert rules for Prometheus. They need both jobs of prometheus.yml.
# "runbook" is relative to the project's root, and that section has a row for each alert.
# Clusters are told apart by the label scope, and on Kubernetes by namespace as well.
# Test: promtool test rules alerts-test.yml
groups:
  - name: matriarch
    rules:
      - alert: MatriarchNoPrimary
        expr: >-
          sum by (namespace, scope) (patroni_primary + patroni_standby_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }} has no primary."
          runbook: docs/troubleshooting.md#alerts
      # Without any agent there is no series for the rule above to sum.
      - alert: MatriarchClusterDown
        expr: >-
          count by (namespace, scope) (max_over_time(patroni_primary[1d]) and on (job, instance) up == 0)
          unless count by (namespace, scope) (patroni_primary)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No agent of {{ $labels.scope }} answers."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchTwoPrimaries
        expr: >-
          sum by (namespace, scope) (patroni_primary) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }} has more than one primary."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchAgentDown
        expr: >-
          max_over_time(patroni_version[1d]) and on (job, instance) up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The agent of {{ $labels.name }} in {{ $labels.scope }} does not answer."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchStoreAway
        expr: >-
          time() - patroni_dcs_last_seen > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} in {{ $labels.scope }} cannot read the store."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchNoFailover
        expr: >-
          max by (namespace, scope) (patroni_check_candidates) == 0
          unless on (namespace, scope) patroni_is_paused == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.scope }} would not survive the loss of its primary."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchPaused
        expr: >-
          max by (namespace, scope) (patroni_is_paused) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.scope }} is paused, so no member takes over."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchReplayLag
        expr: >-
          max by (namespace, scope) (patroni_xlog_location)
          - on (namespace, scope) group_right () (patroni_xlog_replayed_location > 0) > 2 ^ 30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} in {{ $labels.scope }} has over 1 GiB of WAL to replay."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchRisk
        expr: >-
          max by (namespace, scope, finding) (patroni_check_finding{finding!~"no-leader|no-candidate|paused"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "matriarchctl check finds {{ $labels.finding }} in {{ $labels.scope }}."
          runbook: docs/troubleshooting.md#alerts
      - alert: MatriarchCheckMissing
        expr: >-
          count by (namespace, scope) (patroni_version) unless count by (namespace, scope) (patroni_check_status)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "/ha/metrics of {{ $labels.scope }} is not scraped, so its risks raise no alert."
          runbook: docs/troubleshooting.md#alerts
