# Rules for Prometheus: what is worth waking somebody for. Name the file in `rule_files`, and the nodes' job "sworm" in
# `scrape_configs`: docs/monitoring.md has both.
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
      - alert: SwormDeadNodeVotes
        expr: max by (job) (sworm_dead_voters) > 0
        for: 15m
        annotations:
          summary: "{{ $value }} dead nodes still count towards the majority, so the cluster tolerates fewer crashes"
          action: "sworm doctor names them. Start them again with their ids, or use sworm forget if their machines are confirmed as stopped"
      # `increase` misses what a node has counted before its first scrape, so these two rules also look at new series
      - alert: SwormProcessesLost
        expr: |
          sum by (sworm, event) (
            increase(sworm_process_events_total{event=~"GivenUp|StateLost|StateUnreachable|StartFailed"}[10m]) > 0
            or sworm_process_events_total{event=~"GivenUp|StateLost|StateUnreachable|StartFailed"}
              unless last_over_time(sworm_process_events_total{event=~"GivenUp|StateLost|StateUnreachable|StartFailed"}[1h] offset 10m)
          ) > 0
        annotations:
          summary: "Processes of {{ $labels.sworm }}: {{ $labels.event }}"
          action: "the nodes' logs name them, and why"
      - alert: SwormSendsInDoubt
        expr: |
          sum by (sworm) (
            increase(sworm_process_events_total{event="SendsDropped"}[10m]) > 0
            or sworm_process_events_total{event="SendsDropped"}
              unless last_over_time(sworm_process_events_total{event="SendsDropped"}[1h] offset 10m)
            or increase(sworm_sends_returned_total{reason="OutcomeUnknown"}[10m]) > 0
            or sworm_sends_returned_total{reason="OutcomeUnknown"}
              unless last_over_time(sworm_sends_returned_total{reason="OutcomeUnknown"}[1h] offset 10m)
          ) > 0
        annotations:
          summary: "Stored sends of {{ $labels.sworm }} were dropped, or their outcome is unknown"
          action: "the page's events name the senders: compare their states with those of their receivers"
      - alert: SwormRoomCloseFails
        expr: sum by (job) (increase(sworm_room_close_failures_total[10m])) > 0
        annotations:
          summary: "The close hook of a room dies, so its work for departed clients is not done"
          action: "the nodes' logs name the room and the error: deploy a hook that doesn't die"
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
  # One alert for each condition of docs/api/conditions.md. Every node reports those of the whole cluster.
  - name: sworm-conditions
    rules:
      - alert: SwormStoreFails
        expr: max by (job) (sworm_condition{condition="StoreFails"}) > 0
        for: 2m
        annotations:
          summary: "Requests to the store fail"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormLeaseLost
        expr: max by (job) (sworm_condition{condition="LeaseLost"}) > 0
        for: 1m
        annotations:
          summary: "A node has lost its lease, and runs no process"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormQuorumLost
        expr: max by (job) (sworm_condition{condition="QuorumLost"}) > 0
        for: 1m
        annotations:
          summary: "A sworm has lost its majority or quorum, and runs no processes on some nodes"
          action: "sworm doctor names the unreachable members. Use sworm forget only for machines that are confirmed as stopped"
      - alert: SwormStateUnreachable
        expr: max by (job) (sworm_condition{condition="StateUnreachable"}) > 0
        for: 1m
        annotations:
          summary: "Processes wait for dead nodes that may have their states"
          action: "sworm doctor names the nodes. Use sworm forget only for machines that are confirmed as stopped"
      - alert: SwormStoreOverloaded
        expr: max by (job) (sworm_condition{condition="StoreOverloaded"}) > 0
        for: 5m
        annotations:
          summary: "The store has more requests than it can do"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormWritesLost
        expr: max by (job) (sworm_condition{condition="WritesLost"}) > 0
        for: 1m
        annotations:
          summary: "The database has lost writes, and processes were rolled back"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormStateUnreadable
        expr: max by (job) (sworm_condition{condition="StateUnreadable"}) > 0
        for: 5m
        annotations:
          summary: "No node can read a stored state"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormProcessesPause
        expr: max by (job) (sworm_condition{condition="ProcessesPause"}) > 0
        for: 2m
        annotations:
          summary: "A process has crashed too often, and pauses"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormQuarantine
        expr: max by (job) (sworm_condition{condition="Quarantine"}) > 0
        annotations:
          summary: "A process is in quarantine: its nodes have died while it ran"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormStartsFail
        expr: max by (job) (sworm_condition{condition="StartsFail"}) > 0
        for: 2m
        annotations:
          summary: "No process starts on one of the nodes, or names wait for their start"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormProjectionLags
        expr: max by (job) (sworm_condition{condition="ProjectionLags"}) > 0
        for: 5m
        annotations:
          summary: "The table of a projection is outdated"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormUnknownRows
        expr: max by (job) (sworm_condition{condition="UnknownRows"}) > 0
        for: 1m
        annotations:
          summary: "The table of a projection has rows that belong to no process"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormTimersFail
        expr: max by (job) (sworm_condition{condition="TimersFail"}) > 0
        for: 2m
        annotations:
          summary: "A timer keeps failing, or its message can't be read"
          action: "sworm doctor says where, why, and what to do"
      # the age of the oldest send names its sworm
      - alert: SwormSendsWait
        expr: max by (job, sworm) (sworm_oldest_send_seconds) >= 10 or on (job) max by (job) (sworm_condition{condition="SendsWait"}) > 0
        for: 5m
        annotations:
          summary: "Stored sends{{ with $labels.sworm }} of {{ . }}{{ end }} don't reach their receivers"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormInboxLags
        expr: max by (job) (sworm_condition{condition="InboxLags"}) > 0
        for: 5m
        annotations:
          summary: "Messages in an inbox are late, or keep failing"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormDeadLetters
        expr: max by (job) (sworm_condition{condition="DeadLetters"}) > 0
        for: 1m
        annotations:
          summary: "An inbox has dead letters, which wait for an operator"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormExecutionsStuck
        expr: max by (job) (sworm_condition{condition="ExecutionsStuck"}) > 0
        for: 1m
        annotations:
          summary: "An execution of a workflow waits for an operator"
          action: "sworm doctor says where, why, and what to do"
      - alert: SwormCallsFail
        expr: max by (job) (sworm_condition{condition="CallsFail"}) > 0
        for: 2m
        annotations:
          summary: "Calls fail"
          action: "sworm doctor says where, why, and what to do"
