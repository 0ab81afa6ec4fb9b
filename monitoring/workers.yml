# Alerts for .NET programs that use Quoll's packages. Prometheus needs the meter Quoll.Client of all their instances,
# under the names that OpenTelemetry gives it, such as zookeeper_queue_oldest_age_seconds.
# A path has no chroot here. If two services use the same path, add a label that tells them apart to each "by".
groups:
  - name: quoll-workers
    rules:
      - alert: QueueHasDeadLetters
        # Without a session, or during a deployment, no instance reports the letters, although they stay.
        expr: last_over_time(max by (zookeeper_path) (zookeeper_queue_dead_items)[1h:30s]) > 0
        annotations:
          summary: "{{ $labels.zookeeper_path }} has {{ $value }} dead letters."
      - alert: QueueIsOverdue
        expr: max by (zookeeper_path) (zookeeper_queue_oldest_age_seconds) > 600
        annotations:
          summary: "An item of {{ $labels.zookeeper_path }} has been due for over ten minutes."
      - alert: QueueIsPaused
        # A paused queue has no age. Consumers of older releases have none either, but they count no dead letters.
        expr: >-
          count by (zookeeper_path) (zookeeper_queue_dead_items)
          unless count by (zookeeper_path) (zookeeper_queue_oldest_age_seconds)
        for: 30m
        annotations:
          summary: "{{ $labels.zookeeper_path }} has been paused for over half an hour."
      - alert: QueueFails
        # A single failure counts for ten minutes, and must not fire this in an idle queue.
        expr: >-
          sum by (zookeeper_path) (rate(zookeeper_queue_attempt_duration_seconds_count{zookeeper_state="failed"}[10m]))
          > 0.5 * sum by (zookeeper_path) (rate(zookeeper_queue_attempt_duration_seconds_count[10m]))
        for: 15m
        annotations:
          summary: "Most attempts at items of {{ $labels.zookeeper_path }} fail."
      - alert: QueueOnlyDelays
        # A program may answer an outage with RetryLaterException.
        expr: >-
          sum by (zookeeper_path) (
            rate(zookeeper_queue_attempt_duration_seconds_count{zookeeper_state="delayed"}[30m])) > 0
          unless sum by (zookeeper_path) (
            rate(zookeeper_queue_attempt_duration_seconds_count{zookeeper_state="succeeded"}[30m])) > 0
        for: 30m
        annotations:
          summary: "Items of {{ $labels.zookeeper_path }} keep asking for delays, and none succeeds."
      - alert: QueueHasNoConsumer
        # This ends after a day, so that it forgets a queue that is no longer in use.
        expr: >-
          count by (zookeeper_path) (last_over_time(zookeeper_queue_items[1d]))
          unless count by (zookeeper_path) (zookeeper_queue_items)
        for: 5m
        annotations:
          summary: "No instance consumes {{ $labels.zookeeper_path }}."
      - alert: PartitionsHaveNoOwner
        # This also ends a day after the last instance has gone.
        expr: >-
          count by (zookeeper_path) (last_over_time(zookeeper_partitions[1d]))
          unless sum by (zookeeper_path) (zookeeper_partitions{zookeeper_state="owned"}) > 0
        for: 5m
        annotations:
          summary: "No instance owns a partition of {{ $labels.zookeeper_path }}."
      - alert: SomePartitionsHaveNoOwner
        # An instance that keeps crashing owns its share now and then, and a new one is missing from a scrape.
        # So this adds the gaps up: seven minutes of the last twenty, the latest within two minutes.
        expr: >-
          sum_over_time((
            sum by (zookeeper_path) (zookeeper_partitions{zookeeper_state="owned"})
            < bool min by (zookeeper_path) (zookeeper_group_partitions))[20m:10s]) > 42
          and max_over_time((
            sum by (zookeeper_path) (zookeeper_partitions{zookeeper_state="owned"})
            < bool min by (zookeeper_path) (zookeeper_group_partitions))[2m:10s]) > 0
        annotations:
          summary: "Some partitions of {{ $labels.zookeeper_path }} are often or always without an owner."
      - alert: PartitionsInTrouble
        expr: sum by (zookeeper_path, zookeeper_state) (zookeeper_partitions{zookeeper_state=~"failing|stuck"}) > 0
        for: 5m
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.zookeeper_path }} are {{ $labels.zookeeper_state }}."
      - alert: JobFailed
        # A series begins with a process's first failure, which increase() does not see. So this looks for a sum that
        # is new or has changed. A run that is missed, or whose process crashes, has no metric: check with quoll cron.
        expr: >-
          count by (zookeeper_path) (
            last_over_time(zookeeper_job_run_duration_seconds_sum{zookeeper_job_outcome!="succeeded"}[1h])
            unless last_over_time(zookeeper_job_run_duration_seconds_sum[1h])
              == last_over_time(zookeeper_job_run_duration_seconds_sum[1d] offset 1h))
        annotations:
          summary: "A run of {{ $labels.zookeeper_path }} has failed or was interrupted within the last hour."
      - alert: ServiceHasNoInstance
        # This also ends a day after the last instance has gone. Only instances in .NET count.
        expr: >-
          count by (zookeeper_path) (last_over_time(zookeeper_service_serving[1d]))
          unless max by (zookeeper_path) (zookeeper_service_serving) > 0
        for: 2m
        annotations:
          summary: "No instance of {{ $labels.zookeeper_path }} serves."
      - alert: ElectionHasNoLeader
        # A hung leader reports nothing. Nor does one of CampaignAsync, quoll elect or Curator: exclude such a path.
        expr: max by (zookeeper_path) (zookeeper_election_leader) == 0
        for: 2m
        annotations:
          summary: "{{ $labels.zookeeper_path }} has candidates, but no leader that answers."
      - alert: SettingsAreRefused
        expr: count by (zookeeper_path) (zookeeper_configuration_refused > 0)
        for: 2m
        annotations:
          summary: "{{ $value }} instances do not use the settings below {{ $labels.zookeeper_path }}. Read their logs."
