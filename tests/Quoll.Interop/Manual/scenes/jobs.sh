# shellcheck shell=bash
scene_jobs() {
  machines 1
  sed -i /^clientPortAddress/d /etc/quoll/zoo.cfg
  systemctl start quoll
  serves zk1:2181
  export QUOLL_SERVER=zk1:2181

  # The run outlasts the 15 seconds that a stop allows by default.
  install /dev/stdin /usr/local/bin/make-report <<'END'
#!/bin/sh
touch begun
sleep 18
echo "made for $2"
END
  run quoll-job-report.service
  eventually quoll cron /jobs/report
  run --run-now
  eventually test -e /home/reports/begun
  systemctl restart quoll-job-report
  grep -E '^made for 20[0-9-]+T[0-9:]+Z$' /home/reports/report-20??-??-??.txt
  eventually quoll cron /jobs/report
  quoll cron /jobs/report | shows succeeded

  run --pause
  local alert
  alert=$(take '/jobs/report > /dev/null')
  as_shown "$alert" bash "$alert"
  quoll cron /jobs/report --pause
  { fails bash "$alert" 2>&1; } | shows 'The job is paused'
}
