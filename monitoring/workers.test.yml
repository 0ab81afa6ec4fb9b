# Run with: promtool test rules workers.test.yml
rule_files: [workers.yml]
tests:
  - name: All is well for two hours, and then each value crosses its limit
    interval: 1m
    input_series:
      - series: zookeeper_queue_dead_items{zookeeper_path="/q"}
        values: 0x120 2x40
      - series: zookeeper_queue_oldest_age_seconds{zookeeper_path="/q"}
        values: 600x120 601x40
      - series: zookeeper_queue_dead_items{zookeeper_path="/paused"}
        values: 0x160
      - series: zookeeper_queue_oldest_age_seconds{zookeeper_path="/paused"}
        values: 0x120 stale
      - series: zookeeper_queue_attempt_duration_seconds_count{zookeeper_path="/q",zookeeper_state="succeeded"}
        values: 0+1x120 120x40
      - series: zookeeper_queue_attempt_duration_seconds_count{zookeeper_path="/q",zookeeper_state="failed"}
        values: 0+1x160
      - series: zookeeper_queue_items{zookeeper_path="/q",instance="replaced"}
        values: 0x30
      - series: zookeeper_queue_items{zookeeper_path="/q",instance="last"}
        values: 0x120
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned",instance="waiting"}
        values: 0x160
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned",instance="last"}
        values: 8x120
      - series: zookeeper_partitions{zookeeper_path="/stuck",zookeeper_state="owned"}
        values: 8x160
      - series: zookeeper_partitions{zookeeper_path="/stuck",zookeeper_state="stuck"}
        values: 0x120 1x40
      - series: zookeeper_job_run_duration_seconds_sum{zookeeper_path="/j",zookeeper_job_outcome="succeeded"}
        values: 0+1x160
      - series: zookeeper_job_run_duration_seconds_sum{zookeeper_path="/j",zookeeper_job_outcome="failed"}
        values: _x121 0.7x40
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 120m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 155m
        exp_samples:
          - { labels: '{alertname="JobFailed"}', value: 1 }
          - { labels: '{alertname="PartitionsHaveNoOwner"}', value: 1 }
          - { labels: '{alertname="PartitionsInTrouble"}', value: 1 }
          - { labels: '{alertname="QueueFails"}', value: 1 }
          - { labels: '{alertname="QueueHasDeadLetters"}', value: 1 }
          - { labels: '{alertname="QueueHasNoConsumer"}', value: 1 }
          - { labels: '{alertname="QueueIsOverdue"}', value: 1 }
          - { labels: '{alertname="QueueIsPaused"}', value: 1 }
  - name: A consumer of an older release has one failure in an idle queue
    interval: 1m
    input_series:
      - series: zookeeper_queue_items{zookeeper_path="/q"}
        values: 1x60
      - series: zookeeper_queue_attempt_duration_seconds_count{zookeeper_path="/q",zookeeper_state="failed"}
        values: 1x10 2x50
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 21m
        exp_samples: []
      - { expr: count(ALERTS), eval_time: 60m, exp_samples: [] }
  - name: All instances of a group have gone
    interval: 1m
    input_series:
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned"}
        values: 8x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="PartitionsHaveNoOwner"}', value: 1 }
  - name: An instance moves its share once, and later keeps crashing
    interval: 1m
    input_series:
      - series: zookeeper_group_partitions{zookeeper_path="/g",instance="sound"}
        values: 8x50
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned",instance="sound"}
        values: 4x50
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned",instance="crashing"}
        values: 0 4x3 0x3 4x10 stale 0 4 stale 0 4 stale 0 4 stale 0 4 stale 0 4 stale 0 4 stale 0 4
    promql_expr_test:
      - { expr: 'count(ALERTS{alertstate="firing"})', eval_time: 11m, exp_samples: [] }
      - { expr: count(ALERTS), eval_time: 19m, exp_samples: [] }
      - expr: count_over_time(ALERTS{alertstate="firing"}[7m30s])
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="SomePartitionsHaveNoOwner",alertstate="firing",zookeeper_path="/g"}', value: 8 }
  - name: Items ask for delays, at first beside others that succeed
    interval: 1m
    input_series:
      - series: zookeeper_queue_attempt_duration_seconds_count{zookeeper_path="/q",zookeeper_state="delayed"}
        values: 0+9x130
      - series: zookeeper_queue_attempt_duration_seconds_count{zookeeper_path="/q",zookeeper_state="succeeded"}
        values: 0+1x60 60x70
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 60m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - { labels: '{alertname="QueueOnlyDelays"}', value: 1 }
  - name: A job fails, its process restarts, and it fails again just before the process ends
    interval: 1m
    input_series:
      - series: zookeeper_job_run_duration_seconds_sum{zookeeper_path="/j",zookeeper_job_outcome="failed"}
        values: 0.7x90 stale _x8 0.9 stale
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="JobFailed"}', value: 1 }
      - { expr: count(ALERTS), eval_time: 70m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 101m
        exp_samples:
          - { labels: '{alertname="JobFailed"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 150m
        exp_samples:
          - { labels: '{alertname="JobFailed"}', value: 1 }
      - { expr: count(ALERTS), eval_time: 170m, exp_samples: [] }
  - name: A leader hands over, its successor hangs beside a standby, and then all instances are gone
    interval: 1m
    input_series:
      - series: zookeeper_election_leader{zookeeper_path="/e",instance="a"}
        values: 1x4 stale 0x14 stale
      - series: zookeeper_election_leader{zookeeper_path="/e",instance="b"}
        values: 0x5 1x4 stale
      - series: zookeeper_service_serving{zookeeper_path="/services/master",instance="a"}
        values: 1x4 stale
      - series: zookeeper_service_serving{zookeeper_path="/services/master",instance="b"}
        values: _x6 1x4 stale
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', eval_time: 10m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="ElectionHasNoLeader"}', value: 1 }
          - { labels: '{alertname="ServiceHasNoInstance"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="ServiceHasNoInstance"}', value: 1 }
  - name: Instances are away in turn, and one refuses its settings after it has loaded them
    interval: 1m
    input_series:
      - series: zookeeper_service_serving{zookeeper_path="/services/part1",instance="a"}
        values: 0x4 1x15
      - series: zookeeper_service_serving{zookeeper_path="/services/part1",instance="b"}
        values: 1x4 0x15
      - series: zookeeper_configuration_refused{zookeeper_path="/config",instance="a"}
        values: 1 0x9 1x9
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', eval_time: 10m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="SettingsAreRefused"}', value: 1 }
  - name: Twenty instances are replaced, one a minute, and each is missing from one scrape
    interval: 15s
    input_series:
      - series: zookeeper_group_partitions{zookeeper_path="/g"}
        values: 20x100
      - series: zookeeper_partitions{zookeeper_path="/g",zookeeper_state="owned"}
        values: >-
          20x9 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2
          19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x2 19 20x12
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[25m])', eval_time: 25m, exp_samples: [] }
  - name: Dead letters stay during an outage, and are then retried
    interval: 1m
    input_series:
      - series: zookeeper_queue_dead_items{zookeeper_path="/q"}
        values: 3x4 stale _x9 3x4 0x9
    promql_expr_test:
      - expr: count(ALERTS{alertname="QueueHasDeadLetters"})
        eval_time: 12m
        exp_samples: [{ labels: "{}", value: 1 }]
      - { expr: 'count(ALERTS{alertname="QueueHasDeadLetters"})', eval_time: 22m, exp_samples: [] }
