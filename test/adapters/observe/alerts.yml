# What the rules of examples/observe/alerts.yml make of a cluster: `promtool test rules test/adapters/observe/alerts.yml`.
rule_files: [../../../examples/observe/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a cluster that is well, and whose node leaves in order
    interval: 1m
    input_series:
      - { series: 'up{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'up{job="sworm",instance="b"}', values: "1x20 stale" }
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'sworm_ready{job="sworm",instance="b"}', values: "1x18 0x1 stale" }
      - { series: 'sworm_members_missing{job="sworm",instance="a"}', values: "0x60" }
      - { series: 'sworm_visitors_refused_total{job="sworm",instance="a"}', values: "0x60" }
      - { series: 'sworm_process_events_total{job="sworm",instance="a",sworm="S",event="GivenUp"}', values: "0x60" }
      - { series: 'sworm_process_events_total{job="sworm",instance="a",sworm="S",event="Stopped"}', values: "0+9x60" }
    promql_expr_test:
      - { expr: "count(ALERTS) or vector(0)", eval_time: 10m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: "count(ALERTS) or vector(0)", eval_time: 25m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: "count(ALERTS) or vector(0)", eval_time: 50m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: the first process that is lost, and never another
    interval: 1m
    input_series:
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - {
          series: 'sworm_process_events_total{job="sworm",instance="a",sworm="S",event="StateLost"}',
          values: "0x9 1x50",
        }
    promql_expr_test:
      - { expr: "count(ALERTS) or vector(0)", eval_time: 9m, exp_samples: [{ labels: "{}", value: 0 }] }
      - expr: ALERTS
        eval_time: 11m
        exp_samples:
          - {
              labels: 'ALERTS{alertname="SwormProcessesLost",alertstate="firing",event="StateLost",sworm="S"}',
              value: 1,
            }
      - { expr: "count(ALERTS) or vector(0)", eval_time: 25m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: losses before the first scrape of a new node, and no second alert after scrapes have failed
    interval: 1m
    input_series:
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - series: 'sworm_process_events_total{job="sworm",instance="b",sworm="S",event="StateLost"}'
        values: "_x10 1x19 stale _x14 1x15"
      - series: 'sworm_process_events_total{job="sworm",instance="b",sworm="S",event="GivenUp"}'
        values: "_x10 0x50"
      - series: 'sworm_process_events_total{job="sworm",instance="b",sworm="S",event="SendsDropped"}'
        values: "_x10 1x50"
      - series: 'sworm_sends_returned_total{job="sworm",instance="b",sworm="T",reason="OutcomeUnknown"}'
        values: "_x10 1x50"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="SwormProcessesLost"}', value: 1 }
          - { labels: '{alertname="SwormSendsInDoubt"}', value: 2 }
      - { expr: ALERTS, eval_time: 25m, exp_samples: [] }
      - { expr: ALERTS, eval_time: 48m, exp_samples: [] }

  - name: a send that waits for long, and one whose outcome is unknown
    interval: 1m
    input_series:
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'sworm_oldest_send_seconds{job="sworm",instance="a",sworm="S"}', values: "0+60x9 0x50" }
      - { series: 'sworm_condition{job="sworm",instance="a",condition="SendsWait"}', values: "0 1x8 0x50" }
      - {
          series: 'sworm_process_events_total{job="sworm",instance="a",sworm="S",event="SendsDropped"}',
          values: "0x44 1x15",
        }
      - { series: 'sworm_sends_returned_total{job="sworm",instance="a",sworm="S",reason="Failed"}', values: "0+9x60" }
      - {
          series: 'sworm_sends_returned_total{job="sworm",instance="a",sworm="S",reason="OutcomeUnknown"}',
          values: "0x19 1x40",
        }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m, exp_samples: [] }
      - expr: ALERTS
        eval_time: 7m
        exp_samples: [{ labels: 'ALERTS{alertname="SwormSendsWait",alertstate="firing",job="sworm",sworm="S"}', value: 1 }]
      - expr: ALERTS
        eval_time: 22m
        exp_samples: [{ labels: 'ALERTS{alertname="SwormSendsInDoubt",alertstate="firing",sworm="S"}', value: 1 }]
      - { expr: "count(ALERTS) or vector(0)", eval_time: 40m, exp_samples: [{ labels: "{}", value: 0 }] }
      - expr: ALERTS
        eval_time: 47m
        exp_samples: [{ labels: 'ALERTS{alertname="SwormSendsInDoubt",alertstate="firing",sworm="S"}', value: 1 }]

  - name: a node that has crashed, until another is there in its place
    interval: 1m
    input_series:
      - { series: 'up{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'up{job="sworm",instance="b"}', values: "1x9 0x11 stale" }
      - { series: 'up{job="sworm",instance="c"}', values: "_x20 1x40" }
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'sworm_ready{job="sworm",instance="b"}', values: "1x9 stale" }
      - { series: 'sworm_ready{job="sworm",instance="c"}', values: "_x20 1x40" }
      - { series: 'sworm_members{job="sworm",instance="a",status="dead"}', values: "0x9 1x50" }
      - { series: 'sworm_members_missing{job="sworm",instance="a"}', values: "0x9 1x10 0x40" }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - { labels: 'ALERTS{alertname="SwormNodeDown",alertstate="firing",instance="b",job="sworm"}', value: 1 }
          - { labels: 'ALERTS{alertname="SwormNodeMissing",alertstate="firing",job="sworm"}', value: 1 }
      - { expr: "count(ALERTS) or vector(0)", eval_time: 24m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: a replaced node keeps its vote until an operator evicts it
    interval: 1m
    input_series:
      - { series: 'up{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'sworm_dead_voters{job="sworm",instance="a"}', values: "0x9 1x30 0x20" }
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 20m, exp_samples: [{ labels: "{}", value: 0 }] }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: [{ labels: 'ALERTS{alertname="SwormDeadNodeVotes",alertstate="firing",job="sworm"}', value: 1 }]
      - { expr: "count(ALERTS) or vector(0)", eval_time: 45m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: a target that has no metrics of Sworm
    interval: 1m
    input_series:
      - { series: 'up{job="sworm",instance="a"}', values: "1x60" }
      - { series: 'up{job="sworm",instance="b"}', values: "1x60" }
      - { series: 'sworm_ready{job="sworm",instance="a"}', values: "1x60" }
    alert_rule_test:
      - alertname: SwormMetricsMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { job: sworm, instance: b }
            exp_annotations:
              summary: "Nothing is known of b: no alarm here can tell how it is"
              action: "look whether Prometheus finds the nodes, and reads /metrics where Observe.layer listens"

  - name: no metrics at all
    interval: 1m
    input_series: []
    alert_rule_test:
      - alertname: SwormMetricsMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {}
            exp_annotations:
              summary: "Nothing is known of any node: no alarm here can tell how it is"
              action: "look whether Prometheus finds the nodes, and reads /metrics where Observe.layer listens"
