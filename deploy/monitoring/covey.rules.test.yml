# An example of each alert: `promtool test rules covey.rules.test.yml`. Most troubles begin in minute 10. The alert does not fire a minute
# before its time, and then it does.
rule_files: [covey.rules.yml]
evaluation_interval: 1m
tests:
  - name: CoveyNoQuorum
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="no-quorum", severity="broken"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyNoQuorum}
      - eval_time: 11m
        alertname: CoveyNoQuorum
        exp_alerts:
          - exp_labels: {job: covey, severity: critical}
            exp_annotations:
              summary: Too few nodes are responding. Some objects cannot be read or written.
              run: "covey status, then start the nodes that are down"
  - name: CoveyAllDown
    interval: 1m
    input_series:
      - {series: 'up{job="covey", instance="pi1:3903"}', values: '1x9 0x500'}
      - {series: 'up{job="covey", instance="pi2:3903"}', values: '0x509'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyAllDown}
      - eval_time: 11m
        alertname: CoveyAllDown
        exp_alerts:
          - exp_labels: {job: covey, severity: critical}
            exp_annotations:
              summary: No nodes are responding.
              run: "on each node: systemctl restart covey; journalctl -u covey"
  - name: CoveyUploadsRefused
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="uploads-refused", severity="broken"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyUploadsRefused}
      - eval_time: 11m
        alertname: CoveyUploadsRefused
        exp_alerts:
          - exp_labels: {job: covey, severity: critical}
            exp_annotations:
              summary: "Uploads are being rejected because too many disks are full. Reads and deletes still work."
              run: "delete objects, add disks to data_dirs, or add a node: covey invite"
  - name: CoveyDataLost
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="data-lost", severity="broken", bucket="photos"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyDataLost}
      - eval_time: 11m
        alertname: CoveyDataLost
        exp_alerts:
          - exp_labels: {bucket: photos, severity: critical}
            exp_annotations:
              summary: No node has an intact copy of some objects in bucket photos.
              run: covey repair status
  - name: CoveyErrors
    interval: 1m
    input_series:
      - {series: 'covey_s3_requests_total{instance="pi1:3903", operation="GetObject", code="200"}', values: '0+900x509'}
      - {series: 'covey_s3_requests_total{instance="pi1:3903", operation="GetObject", code="501"}', values: '0+900x509'}
      - {series: 'covey_s3_requests_total{instance="pi1:3903", operation="PutObject", code="503"}', values: '0x10 0+200x500'}
    alert_rule_test:
      - {eval_time: 23m, alertname: CoveyErrors}
      - eval_time: 24m
        alertname: CoveyErrors
        exp_alerts:
          - exp_labels: {instance: "pi1:3903", severity: critical}
            exp_annotations:
              summary: "pi1:3903 is failing 10% of requests with a 5xx status."
              run: covey trace --errors
  - name: CoveySlow
    interval: 1m
    input_series:
      - {series: 'covey_s3_request_duration_seconds_bucket{instance="pi1:3903", operation="GetObject", le="1.0"}', values: '0+100x10 1000+50x500'}
      - {series: 'covey_s3_request_duration_seconds_bucket{instance="pi1:3903", operation="GetObject", le="2.5"}', values: '0+100x510'}
      - {series: 'covey_s3_request_duration_seconds_bucket{instance="pi1:3903", operation="GetObject", le="+Inf"}', values: '0+100x510'}
    alert_rule_test:
      - {eval_time: 25m, alertname: CoveySlow}
      - eval_time: 26m
        alertname: CoveySlow
        exp_alerts:
          - exp_labels: {instance: "pi1:3903", severity: warning}
            exp_annotations:
              summary: "pi1:3903: 5% of requests take 2.35s or longer."
              run: covey doctor
  - name: CoveyNodeDown
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="node-down", severity="broken", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyNodeDown}
      - eval_time: 15m
        alertname: CoveyNodeDown
        exp_alerts:
          - exp_labels: {node: pi2, severity: critical}
            exp_annotations:
              summary: Node pi2 is not responding.
              run: "on pi2: systemctl restart covey. If the node is permanently lost: covey node remove pi2"
  - name: CoveyNotBack
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="catching-up", severity="broken", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 69m, alertname: CoveyNotBack}
      - eval_time: 70m
        alertname: CoveyNotBack
        exp_alerts:
          - exp_labels: {node: pi2, severity: critical}
            exp_annotations:
              summary: "Node pi2 is running, but does not count toward redundancy yet."
              run: covey status
  - name: CoveyLeftOut
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="outdated-secret", severity="broken", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyLeftOut}
      - eval_time: 15m
        alertname: CoveyLeftOut
        exp_alerts:
          - exp_labels: {node: pi2, severity: critical}
            exp_annotations:
              summary: "Node pi2 is running, but cannot rejoin the cluster automatically."
              run: "on pi2: covey status"
  - name: CoveyNotWatched
    interval: 1m
    input_series:
      - {series: 'up{job="covey", instance="pi1:3903"}', values: '1x509'}
      - {series: 'up{job="covey", instance="pi2:3903"}', values: '1x9 0x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyNotWatched}
      - eval_time: 25m
        alertname: CoveyNotWatched
        exp_alerts:
          - exp_labels: {job: covey, instance: "pi2:3903", severity: warning}
            exp_annotations:
              summary: "pi2:3903 is not responding to Prometheus, although the other nodes can reach it."
              run: "on that node, check that Prometheus can reach the admin_listen address: covey doctor"
  - name: CoveyRestarts
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="covey", instance="pi1:3903"}', values: '100x6 200 300 400 500x500'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CoveyRestarts}
      - eval_time: 10m
        alertname: CoveyRestarts
        exp_alerts:
          - exp_labels: {job: covey, instance: "pi1:3903", severity: warning}
            exp_annotations:
              summary: "pi1:3903 started 4 times in the last hour."
              run: "on that node: journalctl -u covey"
  - name: CoveyClock
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="clock-wrong", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyClock}
      - eval_time: 25m
        alertname: CoveyClock
        exp_alerts:
          - exp_labels: {node: pi2, severity: warning}
            exp_annotations:
              summary: The clock of node pi2 is wrong.
              run: "on pi2: timedatectl set-ntp true"
  - name: CoveyClock
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="clocks-differ", severity="broken"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyClock}
      - eval_time: 25m
        alertname: CoveyClock
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "The nodes' clocks differ."
              run: "on each node: timedatectl set-ntp true"
  - name: CoveyCertificate
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="certificate-ends", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyCertificate}
      - eval_time: 15m
        alertname: CoveyCertificate
        exp_alerts:
          - exp_labels: {node: pi2, severity: warning}
            exp_annotations:
              summary: The TLS certificate of node pi2 expires soon.
              run: "renew the certificate, then on pi2: systemctl reload covey"
  - name: CoveyCertificate
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="certificate-ends", severity="broken", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyCertificate}
      - eval_time: 15m
        alertname: CoveyCertificate
        exp_alerts:
          - exp_labels: {node: pi2, severity: critical}
            exp_annotations:
              summary: The TLS certificate of node pi2 has expired.
              run: "renew the certificate, then on pi2: systemctl reload covey"
  - name: CoveyDiskFull
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="disk-full", severity="broken", node="pi2", disk="/mnt/a"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyDiskFull}
      - eval_time: 15m
        alertname: CoveyDiskFull
        exp_alerts:
          - exp_labels: {node: pi2, disk: /mnt/a, severity: critical}
            exp_annotations:
              summary: "Node pi2: the disk containing /mnt/a is full."
              run: "delete objects, free up space on that disk, or add a node: covey invite"
  - name: CoveyDiskNearlyFull
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="disk-nearly-full", severity="warning", node="pi2", disk="/mnt/a"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyDiskNearlyFull}
      - eval_time: 25m
        alertname: CoveyDiskNearlyFull
        exp_alerts:
          - exp_labels: {node: pi2, disk: /mnt/a, severity: warning}
            exp_annotations:
              summary: "Node pi2: the disk containing /mnt/a is nearly full."
              run: "delete objects, free up space on that disk, or add a node: covey invite"
  - name: CoveyDiskFillsUp
    interval: 1m
    input_series:
      - {series: 'covey_disk_free_bytes{job="covey", instance="pi1:3903", disk="/mnt/a"}', values: '2000-1x509'}
      - {series: 'covey_disk_size_bytes{job="covey", instance="pi1:3903", disk="/mnt/a"}', values: '10000x509'}
    alert_rule_test:
      - {eval_time: 419m, alertname: CoveyDiskFillsUp}
      - eval_time: 420m
        alertname: CoveyDiskFillsUp
        exp_alerts:
          - exp_labels: {job: covey, instance: "pi1:3903", disk: /mnt/a, severity: warning}
            exp_annotations:
              summary: "pi1:3903: at the rate of the last 6 hours, the disk containing /mnt/a will be full within 2 days."
              run: covey bucket list
  - name: CoveyBadRecords
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="bad-records", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyBadRecords}
      - eval_time: 15m
        alertname: CoveyBadRecords
        exp_alerts:
          - exp_labels: {node: pi2, severity: warning}
            exp_annotations:
              summary: Corrupt data was found on node pi2 and is being restored from other nodes. A disk may be failing.
              run: "on pi2: dmesg | grep -i error; smartctl -a /dev/DISK; covey repair status"
  - name: CoveyCopiesMissing
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="copies-owed", severity="note"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 369m, alertname: CoveyCopiesMissing}
      - eval_time: 370m
        alertname: CoveyCopiesMissing
        exp_alerts:
          - exp_labels: {kind: copies-owed, severity: warning}
            exp_annotations:
              summary: Some data has had reduced redundancy for at least 6 hours.
              run: covey status --jobs
  - name: CoveyLayoutWaits
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="layout-change", severity="warning"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 69m, alertname: CoveyLayoutWaits}
      - eval_time: 70m
        alertname: CoveyLayoutWaits
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A layout change is blocked, so data cannot be moved between nodes.
              run: covey status
  - name: CoveyJobFails
    interval: 1m
    input_series:
      - {series: 'covey_job_failing{job="covey", instance="pi1:3903", name="scrub"}', values: '0x9 1x500'}
    alert_rule_test:
      - {eval_time: 369m, alertname: CoveyJobFails}
      - eval_time: 370m
        alertname: CoveyJobFails
        exp_alerts:
          - exp_labels: {job: covey, instance: "pi1:3903", name: scrub, severity: warning}
            exp_annotations:
              summary: "pi1:3903: the background job scrub has been failing for at least 6 hours."
              run: "on that node: covey status --jobs"
  - name: CoveyNotRebuildable
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="no-metadata-copy", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 69m, alertname: CoveyNotRebuildable}
      - eval_time: 70m
        alertname: CoveyNotRebuildable
        exp_alerts:
          - exp_labels: {node: pi2, severity: warning}
            exp_annotations:
              summary: Node pi2 has no up-to-date metadata backup.
              run: "on pi2: covey meta snapshot"
  - name: CoveySnapshotOld
    interval: 1m
    input_series:
      - {series: 'covey_metadata_snapshot_timestamp_seconds{job="covey", instance="pi1:3903"}', values: '-258600x509'}
    alert_rule_test:
      - {eval_time: 70m, alertname: CoveySnapshotOld}
      - eval_time: 71m
        alertname: CoveySnapshotOld
        exp_alerts:
          - exp_labels: {job: covey, instance: "pi1:3903", severity: warning}
            exp_annotations:
              summary: "pi1:3903: the latest metadata snapshot is 3d 1h 1m 0s old."
              run: "on that node: covey meta snapshot"
  - name: CoveyEventsDropped
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="events-dropped", severity="warning", target="kitchen"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyEventsDropped}
      - eval_time: 11m
        alertname: CoveyEventsDropped
        exp_alerts:
          - exp_labels: {target: kitchen, severity: warning}
            exp_annotations:
              summary: "Events for target kitchen were dropped because the backlog was full."
              run: covey event list kitchen
  - name: CoveyEventTarget
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="target-failing", severity="warning", target="kitchen"}', values: '_x10 1x500'}
      - {series: 'covey_problem{instance="pi2:3903", job="covey", kind="target-behind", severity="warning", target="kitchen"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyEventTarget}
      - eval_time: 25m
        alertname: CoveyEventTarget
        exp_alerts:
          - exp_labels: {target: kitchen, severity: warning}
            exp_annotations:
              summary: "Events are queued for target kitchen, which is failing or too slow."
              run: covey event list kitchen
  - name: CoveyEventsRefused
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="events-refused", severity="warning", target="kitchen"}', values: '_x10 1x500'}
      - {series: 'covey_problem{instance="pi2:3903", job="covey", kind="events-given-up", severity="warning", target="kitchen"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyEventsRefused}
      - eval_time: 25m
        alertname: CoveyEventsRefused
        exp_alerts:
          - exp_labels: {target: kitchen, severity: warning}
            exp_annotations:
              summary: "Target kitchen did not accept some events."
              run: covey event list kitchen
  - name: CoveyEventBacklog
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="event-backlog", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CoveyEventBacklog}
      - eval_time: 11m
        alertname: CoveyEventBacklog
        exp_alerts:
          - exp_labels: {node: pi2, severity: warning}
            exp_annotations:
              summary: "Node pi2 has a nearly full event backlog. When it is full, the oldest events will be dropped."
              run: covey event target list
  - name: CoveyLink
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="link-failing", severity="warning", link="core"}', values: '_x10 1x500'}
      - {series: 'covey_problem{instance="pi2:3903", job="covey", kind="link-behind", severity="warning", link="core"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyLink}
      - eval_time: 25m
        alertname: CoveyLink
        exp_alerts:
          - exp_labels: {link: core, severity: warning}
            exp_annotations:
              summary: "Changes are queued for replication link core, which is failing or too slow."
              run: covey link status core
      - {eval_time: 60m, alertname: CoveyProblem}
  - name: CoveyLinkObjects
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="link-objects-failed", severity="warning", link="core"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyLinkObjects}
      - eval_time: 25m
        alertname: CoveyLinkObjects
        exp_alerts:
          - exp_labels: {link: core, severity: warning}
            exp_annotations:
              summary: "Link core failed to replicate some objects."
              run: covey link status core
      - {eval_time: 60m, alertname: CoveyProblem}
  - name: CoveyImport
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="import-failing", severity="warning"}', values: '_x10 1x500'}
      - {series: 'covey_problem{instance="pi2:3903", job="covey", kind="import-failing", severity="warning"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CoveyImport}
      - eval_time: 15m
        alertname: CoveyImport
        exp_alerts:
          - exp_labels: {kind: import-failing, severity: warning}
            exp_annotations:
              summary: "The data import needs attention: import-failing."
              run: covey import status
      - {eval_time: 60m, alertname: CoveyProblem}
  - name: CoveyQuota
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="quota-nearly-used", severity="warning", bucket="photos"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyQuota}
      - eval_time: 25m
        alertname: CoveyQuota
        exp_alerts:
          - exp_labels: {bucket: photos, severity: warning}
            exp_annotations:
              summary: The quota of bucket photos is nearly exhausted.
              run: covey bucket quota photos
  - name: CoveyQuota
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="quota-nearly-used", severity="warning", user="alice"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyQuota}
      - eval_time: 25m
        alertname: CoveyQuota
        exp_alerts:
          - exp_labels: {user: alice, severity: warning}
            exp_annotations:
              summary: The quota of user alice is nearly exhausted.
              run: covey user quota alice
  - name: CoveyProblem
    interval: 1m
    input_series:
      - {series: 'covey_problem{instance="pi1:3903", job="covey", kind="lone-box", severity="warning", node="pi2"}', values: '_x10 1x500'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CoveyProblem}
      - eval_time: 25m
        alertname: CoveyProblem
        exp_alerts:
          - exp_labels: {kind: lone-box, node: pi2, severity: warning}
            exp_annotations:
              summary: lone-box (node pi2)
              run: covey status
