# Alerts for a Covey cluster. Most mirror the problems that `covey status` lists (covey_problem; docs/reference/problems.md). The severity
# "broken" becomes "critical". `run` is the first command to try. covey.rules.test.yml has an example of each.
#
# Every node reports the problems of all nodes, so `max by` merges them into one alert.
groups:
  - name: covey
    rules:
      # ---- requests are refused, or data is lost
      - alert: CoveyNoQuorum
        expr: max by (job) (covey_problem{kind="no-quorum"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Too few nodes are responding. Some objects cannot be read or written.
          run: covey status, then start the nodes that are down
      - alert: CoveyAllDown
        expr: max by (job) (up{job="covey"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No nodes are responding.
          run: "on each node: systemctl restart covey; journalctl -u covey"
      - alert: CoveyUploadsRefused
        expr: max by (job) (covey_problem{kind="uploads-refused"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Uploads are being rejected because too many disks are full. Reads and deletes still work.
          run: "delete objects, add disks to data_dirs, or add a node: covey invite"
      - alert: CoveyDataLost
        expr: max by (bucket) (covey_problem{kind="data-lost"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node has an intact copy of some objects{{ with $labels.bucket }} in bucket {{ . }}{{ end }}.
          run: covey repair status
      - alert: CoveyErrors
        expr: |
          sum by (instance) (rate(covey_s3_requests_total{code=~"5..", code!="501"}[5m]))
            / sum by (instance) (rate(covey_s3_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is failing {{ $value | humanizePercentage }} of requests with a 5xx status."
          run: covey trace --errors
      - alert: CoveySlow
        expr: |
          histogram_quantile(0.95, sum by (instance, le) (
            rate(covey_s3_request_duration_seconds_bucket{operation=~"GetObject|HeadObject|DeleteObject"}[10m]))) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: 5% of requests take {{ $value | humanizeDuration }} or longer."
          run: covey doctor

      # ---- nodes
      - alert: CoveyNodeDown
        expr: max by (node) (covey_problem{kind="node-down"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} is not responding.
          run: "on {{ $labels.node }}: systemctl restart covey. If the node is permanently lost: covey node remove {{ $labels.node }}"
      - alert: CoveyNotBack
        expr: max by (node) (covey_problem{kind=~"catching-up|does-not-vote|not-joined"}) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.node }}Node {{ . }}{{ else }}A node{{ end }} is running, but does not count toward redundancy yet."
          run: covey status
      - alert: CoveyLeftOut
        expr: max by (node) (covey_problem{kind=~"outdated-secret|metadata-damaged|given-up"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} is running, but cannot rejoin the cluster automatically.
          run: "on {{ $labels.node }}: covey status"
      - alert: CoveyNotWatched
        expr: |
          up{job="covey"} == 0 and on (job) (up{job="covey"} == 1)
            unless on () (covey_problem{kind="node-down"} == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not responding to Prometheus, although the other nodes can reach it."
          run: "on that node, check that Prometheus can reach the admin_listen address: covey doctor"
      - alert: CoveyRestarts
        expr: changes(process_start_time_seconds{job="covey"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times in the last hour."
          run: "on that node: journalctl -u covey"
      - alert: CoveyClock
        expr: max by (node, severity) (covey_problem{kind=~"clock-wrong|clocks-differ"}) > 0
        for: 15m
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: "{{ with $labels.node }}The clock of node {{ . }} is wrong.{{ else }}The nodes' clocks differ.{{ end }}"
          run: "on {{ or $labels.node `each node` }}: timedatectl set-ntp true"
      - alert: CoveyCertificate
        expr: max by (node, severity) (covey_problem{kind="certificate-ends"}) > 0
        for: 5m
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: The TLS certificate of node {{ $labels.node }} {{ if eq $labels.severity "broken" }}has expired{{ else }}expires soon{{ end }}.
          run: "renew the certificate, then on {{ $labels.node }}: systemctl reload covey"

      # ---- disks
      - alert: CoveyDiskFull
        expr: max by (node, disk) (covey_problem{kind="disk-full"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }}: the disk containing {{ $labels.disk }} is full."
          run: "delete objects, free up space on that disk, or add a node: covey invite"
      - alert: CoveyDiskNearlyFull
        expr: max by (node, disk) (covey_problem{kind="disk-nearly-full"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }}: the disk containing {{ $labels.disk }} is nearly full."
          run: "delete objects, free up space on that disk, or add a node: covey invite"
      - alert: CoveyDiskFillsUp
        expr: |
          predict_linear(covey_disk_free_bytes[6h], 2 * 24 * 3600) < 0
            and covey_disk_free_bytes < 0.5 * covey_disk_size_bytes
            and covey_disk_free_bytes offset 6h
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: at the rate of the last 6 hours, the disk containing {{ $labels.disk }} will be full within 2 days."
          run: covey bucket list
      - alert: CoveyBadRecords
        expr: max by (node) (covey_problem{kind="bad-records"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Corrupt data was found on node {{ $labels.node }} and is being restored from other nodes. A disk may be failing.
          run: "on {{ $labels.node }}: dmesg | grep -i error; smartctl -a /dev/DISK; covey repair status"

      # ---- conditions that should have cleared automatically
      - alert: CoveyCopiesMissing
        expr: max by (kind) (covey_problem{kind=~"copies-owed|blocks-to-repair|rows-wait"}) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: Some data has had reduced redundancy for at least 6 hours.
          run: covey status --jobs
      - alert: CoveyLayoutWaits
        expr: max by (severity) (covey_problem{kind="layout-change", severity!="note"}) > 0
        for: 1h
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: A layout change is blocked, so data cannot be moved between nodes.
          run: covey status
      - alert: CoveyJobFails
        expr: covey_job_failing > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the background job {{ $labels.name }} has been failing for at least 6 hours."
          run: "on that node: covey status --jobs"

      # ---- metadata could not be rebuilt from the data directories
      - alert: CoveyNotRebuildable
        expr: max by (node) (covey_problem{kind="no-metadata-copy"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} has no up-to-date metadata backup.
          run: "on {{ $labels.node }}: covey meta snapshot"
      - alert: CoveySnapshotOld  # three times the default of snapshot_interval
        expr: time() - covey_metadata_snapshot_timestamp_seconds > 3 * 24 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the latest metadata snapshot is {{ $value | humanizeDuration }} old."
          run: "on that node: covey meta snapshot"

      # ---- events
      - alert: CoveyEventsDropped
        expr: max by (target) (covey_problem{kind="events-dropped"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Events for target {{ $labels.target }} were dropped because the backlog was full."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventTarget
        expr: max by (target) (covey_problem{kind=~"target-failing|target-behind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Events are queued for target {{ $labels.target }}, which is failing or too slow."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventsRefused
        expr: max by (target) (covey_problem{kind=~"events-refused|events-given-up"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Target {{ $labels.target }} did not accept some events."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventBacklog
        expr: max by (node) (covey_problem{kind="event-backlog"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has a nearly full event backlog. When it is full, the oldest events will be dropped."
          run: covey event target list

      # ---- links
      - alert: CoveyLink
        expr: max by (link) (covey_problem{kind=~"link-failing|link-behind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Changes are queued for replication link {{ $labels.link }}, which is failing or too slow."
          run: covey link status {{ $labels.link }}
      - alert: CoveyLinkObjects
        expr: max by (link) (covey_problem{kind="link-objects-failed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} failed to replicate some objects."
          run: covey link status {{ $labels.link }}
      # ---- the import from another store
      - alert: CoveyImport
        expr: max by (kind) (covey_problem{kind=~"import-failing|import-keys-failed|import-no-room"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The data import needs attention: {{ $labels.kind }}."
          run: covey import status

      # ---- decisions
      - alert: CoveyQuota
        expr: max by (bucket, user) (covey_problem{kind="quota-nearly-used"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The quota of {{ with $labels.bucket }}bucket {{ . }}{{ else }}user {{ $labels.user }}{{ end }} is nearly exhausted."
          run: covey {{ with $labels.bucket }}bucket quota {{ . }}{{ else }}user quota {{ $labels.user }}{{ end }}
      - alert: CoveyProblem  # every other kind
        expr: |
          max by (kind, severity, node) (covey_problem{severity!="note", kind!~"no-quorum|uploads-refused|data-lost|node-down|catching-up|does-not-vote|not-joined|outdated-secret|metadata-damaged|given-up|clock-wrong|clocks-differ|certificate-ends|disk-full|disk-nearly-full|bad-records|layout-change|no-metadata-copy|quota-nearly-used|events-dropped|target-failing|target-behind|events-refused|events-given-up|event-backlog|link-failing|link-behind|link-objects-failed|import-failing|import-keys-failed|import-no-room"}) > 0
        for: 15m
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: "{{ $labels.kind }}{{ with $labels.node }} (node {{ . }}){{ end }}"
          run: covey status
