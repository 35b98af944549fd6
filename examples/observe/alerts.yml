# Rules for Prometheus: what is worth waking somebody for. Name the file in `rule_files`, and the nodes' job "sworm" in
# `scrape_configs`: docs/deploy.md has both.
groups:
  - name: sworm
    rules:
      - alert: SwormNodeDown
        expr: up{job="sworm"} == 0
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus, or refuses it"
          action: "see why on Prometheus' page of targets: 401 and 403 mean that it doesn't show the node's token"
      - alert: SwormMetricsMissing
        expr: absent(sworm_ready) or (up{job="sworm"} == 1 unless on (job, instance) sworm_ready)
        for: 5m
        annotations:
          summary: "Nothing is known of {{ with $labels.instance }}{{ . }}{{ else }}any node{{ end }}: no alarm here can tell how it is"
          action: "look whether Prometheus finds the nodes, and reads /metrics where Observe.layer listens"
      - alert: SwormNodeNotReady
        expr: sworm_ready == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has not joined its cluster, or was left cordoned"
          action: "sworm status --url http://{{ $labels.instance }}"
      - alert: SwormNodeMissing
        expr: max by (job) (sworm_members_missing) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} nodes have died, and none has come in their place"
          action: "sworm status says which: start them again, or others instead"
      - alert: SwormProcessesLost
        expr: sum by (sworm, event) (increase(sworm_process_events_total{event=~"GivenUp|StateLost|StateUnreachable|StartFailed"}[10m])) > 0
        annotations:
          summary: "Processes of {{ $labels.sworm }}: {{ $labels.event }}"
          action: "the nodes' logs name them, and why"
      - alert: SwormSendsWait
        expr: max by (sworm) (sworm_oldest_send_seconds) > 300
        annotations:
          summary: "A stored send of {{ $labels.sworm }} has been pending for {{ $value | humanizeDuration }}"
          action: "sworm doctor says which, and why"
      - alert: SwormSendsInDoubt
        expr: sum by (sworm) (increase(sworm_process_events_total{event="SendsDropped"}[10m]) or increase(sworm_sends_returned_total{reason="OutcomeUnknown"}[10m])) > 0
        annotations:
          summary: "Stored sends of {{ $labels.sworm }} were dropped, or their outcome is unknown"
          action: "the page's events name the senders: compare their states with those of their receivers"
      - alert: SwormOverloaded
        expr: sum by (instance) (rate(sworm_calls_refused_total[5m])) > 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has more calls than it can do"
          action: "give the cluster more nodes"
      - alert: SwormHeldUp
        expr: sworm_event_loop_lag_seconds > 1
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} stands still for seconds: others will take it for dead"
          action: "look for long computations in its handlers"
      - alert: SwormCertificateEnds
        expr: sworm_certificate_seconds_left < 7 * 24 * 3600
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          action: "renew it: no restart is needed"
      - alert: SwormClocksDiffer
        expr: sworm_clock_difference_seconds > 5
        for: 5m
        annotations:
          summary: "Clocks differ by {{ $value }} s, seen from {{ $labels.instance }}"
          action: "sworm doctor says which; run a time service on all machines"
