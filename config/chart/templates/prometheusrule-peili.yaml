{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if .Values.metrics.prometheusRules.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: peili
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: peili
    {{- with (merge (dict) .Values.metrics.prometheusRules.labels .Values.commonLabels) }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  groups:
  - name: peili
    rules:
    - alert: PeiliAgentDown
      expr: "up{job=\"peili-agent-metrics\"} == 0"
      for: "5m"
      labels:
        severity: warning
      annotations:
        summary: "The agent on {{ "{{" }} $labels.node {{ "}}" }} cannot be scraped"
        runbook_url: "docs/reference/alerts.md#peiliagentdown"
    - alert: PeiliAgentNotReady
      expr: "peili_agent_ready == 0"
      for: "5m"
      labels:
        severity: warning
      annotations:
        summary: "The agent on {{ "{{" }} $labels.node {{ "}}" }} is not ready"
        runbook_url: "docs/reference/alerts.md#peiliagentnotready"
    - alert: PeiliContainerdDisconnected
      expr: "peili_agent_containerd_connected == 0"
      for: "5m"
      labels:
        severity: warning
      annotations:
        summary: "The agent on {{ "{{" }} $labels.node {{ "}}" }} does not reach containerd"
        runbook_url: "docs/reference/alerts.md#peilicontainerddisconnected"
    - alert: PeiliHostsNotWritten
      expr: "peili_agent_hosts_state{state=~\"failed|reverted\"} == 1"
      for: "5m"
      labels:
        severity: critical
      annotations:
        summary: >-
          The agent on {{ "{{" }} $labels.node {{ "}}" }} cannot write certs.d, or has reverted its changes
        runbook_url: "docs/reference/alerts.md#peilihostsnotwritten"
    - alert: PeiliAgentJobFailing
      expr: "peili_agent_jobs_failing > 0"
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "A job of the agent on {{ "{{" }} $labels.node {{ "}}" }} keeps failing"
        runbook_url: "docs/reference/alerts.md#peiliagentjobfailing"
    - alert: PeiliHostsRewritten
      expr: "increase(peili_agent_hosts_written_total[1h]) > 30"
      for: "1h"
      labels:
        severity: warning
      annotations:
        summary: "Somebody else writes certs.d on {{ "{{" }} $labels.node {{ "}}" }}"
        runbook_url: "docs/reference/alerts.md#peilihostsrewritten"
    - alert: PeiliNodeNeedsConfiguration
      expr: >-
        sum by (flavor) (max by (flavor, ready) (peili_operator_nodes{verdict="needs_configuration"})) > 0
      for: "30m"
      labels:
        severity: warning
      annotations:
        summary: >-
          {{ "{{" }} $value {{ "}}" }} nodes of flavor {{ "{{" }} $labels.flavor {{ "}}" }} cannot pull from peers yet
        runbook_url: "docs/reference/alerts.md#peilinodeneedsconfiguration"
    - alert: PeiliNodesNotReady
      expr: >-
        sum by (flavor) (max by (flavor, verdict) (peili_operator_nodes{ready="false",verdict=~"compatible|unknown"})) > 0
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "{{ "{{" }} $value {{ "}}" }} nodes of flavor {{ "{{" }} $labels.flavor {{ "}}" }} are not ready"
        runbook_url: "docs/reference/alerts.md#peilinodesnotready"
    - alert: PeiliUpstreamDown
      expr: "max by (registry) (peili_operator_upstream_down_nodes) > 0"
      for: "5m"
      labels:
        severity: warning
      annotations:
        summary: "Registry {{ "{{" }} $labels.registry {{ "}}" }} is down for {{ "{{" }} $value {{ "}}" }} nodes"
        runbook_url: "docs/reference/alerts.md#peiliupstreamdown"
    - alert: PeiliWrongBytes
      expr: "increase(peili_agent_digest_mismatches_total[15m]) > 0"
      for: "0m"
      labels:
        severity: critical
      annotations:
        summary: "{{ "{{" }} $labels.node {{ "}}" }} was sent bytes that are not what their digest says"
        runbook_url: "docs/reference/alerts.md#peiliwrongbytes"
    - alert: PeiliTransfersFail
      expr: >-
        sum by (node) (rate(peili_agent_requests_total{from="containerd",outcome="failure"}[15m])) / sum by (node) (rate(peili_agent_requests_total{from="containerd",outcome=~"hit|failure"}[15m]))
        > 0.05
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "More than one in twenty bodies on {{ "{{" }} $labels.node {{ "}}" }} ends early"
        runbook_url: "docs/reference/alerts.md#peilitransfersfail"
    - alert: PeiliSlowLookups
      expr: >-
        histogram_quantile(0.99, sum by (le) (rate(peili_overlay_lookup_seconds_bucket[10m]))) > 0.02
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "Pulls wait {{ "{{" }} $value | humanizeDuration {{ "}}" }} to learn who has a blob"
        runbook_url: "docs/reference/alerts.md#peilislowlookups"
    - alert: PeiliPeersRefused
      expr: >-
        sum by (node, reason) (increase(peili_agent_peers_refused_total[15m])) > 0
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "{{ "{{" }} $labels.node {{ "}}" }} turns peers away: {{ "{{" }} $labels.reason {{ "}}" }}"
        runbook_url: "docs/reference/alerts.md#peilipeersrefused"
    - alert: PeiliOverlaySplit
      expr: >-
        max(peili_overlay_members{state="alive"}) - min(peili_overlay_members{state="alive"}) > 2
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "Agents do not agree how many of them live"
        runbook_url: "docs/reference/alerts.md#peilioverlaysplit"
    - alert: PeiliUdpBlocked
      expr: "peili_overlay_members_trouble{trouble=\"udp_blocked\"} > 0"
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: >-
          {{ "{{" }} $labels.node {{ "}}" }} can miss copies on {{ "{{" }} $value {{ "}}" }} nodes, because UDP is blocked
        runbook_url: "docs/reference/alerts.md#peiliudpblocked"
    - alert: PeiliNameTaken
      expr: "peili_overlay_name_taken == 1"
      for: "5m"
      labels:
        severity: critical
      annotations:
        summary: "Two agents have the node name of {{ "{{" }} $labels.node {{ "}}" }}"
        runbook_url: "docs/reference/alerts.md#peilinametaken"
    - alert: PeiliDatagramsRefused
      expr: >-
        sum by (node, reason) (rate(peili_overlay_datagrams_dropped_total{reason=~"unknown_key|forged"}[15m])) > 0
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: >-
          {{ "{{" }} $labels.node {{ "}}" }} gets datagrams that it cannot open: {{ "{{" }} $labels.reason {{ "}}" }}
        runbook_url: "docs/reference/alerts.md#peilidatagramsrefused"
    - alert: PeiliAgentStalls
      expr: "increase(peili_overlay_stalls_total[1h]) > 5"
      for: "1h"
      labels:
        severity: warning
      annotations:
        summary: "The agent on {{ "{{" }} $labels.node {{ "}}" }} does not run for seconds at a time"
        runbook_url: "docs/reference/alerts.md#peiliagentstalls"
    - alert: PeiliCertificateExpires
      expr: "peili_agent_certificate_expiry_timestamp_seconds - time() < 1209600"
      for: "1h"
      labels:
        severity: critical
      annotations:
        summary: >-
          The certificate of the agent on {{ "{{" }} $labels.node {{ "}}" }} expires within two weeks
        runbook_url: "docs/reference/alerts.md#peilicertificateexpires"
    - alert: PeiliNothingSaved
      expr: >-
        sum(rate(peili_operator_image_bytes_total{source=~"peer|relay"}[1d])) == 0 and sum(rate(peili_operator_image_bytes_total{source="none"}[1d]))
        > 1048576
      for: "1d"
      labels:
        severity: info
      annotations:
        summary: "Peili runs and saves nothing"
        runbook_url: "docs/reference/alerts.md#peilinothingsaved"
    - alert: PeiliLoadedImageLost
      expr: "max(peili_operator_lost_images) > 0"
      for: "5m"
      labels:
        severity: critical
      annotations:
        summary: "No node has a copy of {{ "{{" }} $value {{ "}}" }} loaded images"
        runbook_url: "docs/reference/alerts.md#peililoadedimagelost"
    - alert: PeiliOperatorNoLeader
      expr: "sum(peili_operator_leader) != 1 or absent(peili_operator_leader)"
      for: "10m"
      labels:
        severity: critical
      annotations:
        summary: "No replica of the operator leads, or more than one"
        runbook_url: "docs/reference/alerts.md#peilioperatornoleader"
    - alert: PeiliOperatorReconcileFails
      expr: >-
        sum by (controller) (rate(peili_operator_reconcile_seconds_count{result="error"}[15m])) / sum by (controller) (rate(peili_operator_reconcile_seconds_count[15m]))
        > 0.2
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: >-
          The operator's {{ "{{" }} $labels.controller {{ "}}" }} controller fails again and again
        runbook_url: "docs/reference/alerts.md#peilioperatorreconcilefails"
    - alert: PeiliOperatorQueueStuck
      expr: "max by (controller) (peili_operator_queue_age_seconds) > 300"
      for: "10m"
      labels:
        severity: warning
      annotations:
        summary: >-
          Work of the operator's {{ "{{" }} $labels.controller {{ "}}" }} controller waits for {{ "{{" }} $value | humanizeDuration {{ "}}" }}
        runbook_url: "docs/reference/alerts.md#peilioperatorqueuestuck"
    - alert: PeiliApiServerRefuses
      expr: >-
        sum(rate(peili_operator_api_requests_total{code=~"5..|none"}[10m])) > 0.1
      for: "15m"
      labels:
        severity: warning
      annotations:
        summary: "The API server does not answer the operator, or with errors"
        runbook_url: "docs/reference/alerts.md#peiliapiserverrefuses"
{{- end }}
