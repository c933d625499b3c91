# Alerts of a Covey cluster. Most repeat what `covey status` lists (covey_problem; docs/reference/problems.md), so the two agree: what is broken
# there is critical here. `run` is the command to begin with. covey.rules.test.yml has an example of each.
#
# Every node tells the problems of all nodes: `max by` makes one alert of them.
groups:
  - name: covey
    rules:
      # ---- requests are refused, or data is lost
      - alert: CoveyNoQuorum
        expr: max by (job) (covey_problem{kind="no-quorum"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Too few nodes answer. Some objects can be neither read nor written.
          run: covey status, then start the nodes that are down
      - alert: CoveyAllDown
        expr: max by (job) (up{job="covey"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node answers.
          run: "on each box: systemctl restart covey; journalctl -u covey"
      - alert: CoveyUploadsRefused
        expr: max by (job) (covey_problem{kind="uploads-refused"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Uploads are refused, since too many disks are full. Reads and deletes work.
          run: "delete objects, add disks to data_dirs, or add a node: covey invite"
      - alert: CoveyDataLost
        expr: max by (bucket) (covey_problem{kind="data-lost"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node has all data of some objects{{ with $labels.bucket }} in bucket {{ . }}{{ end }}.
          run: covey repair status
      - alert: CoveyErrors
        expr: |
          sum by (instance) (rate(covey_s3_requests_total{code=~"5..", code!="501"}[5m]))
            / sum by (instance) (rate(covey_s3_requests_total[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of the requests with a 5xx."
          run: covey trace --errors
      - alert: CoveySlow
        expr: |
          histogram_quantile(0.95, sum by (instance, le) (
            rate(covey_s3_request_duration_seconds_bucket{operation=~"GetObject|HeadObject|DeleteObject"}[10m]))) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: one request in 20 waits for {{ $value | humanizeDuration }} or longer."
          run: covey doctor

      # ---- nodes
      - alert: CoveyNodeDown
        expr: max by (node) (covey_problem{kind="node-down"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} does not answer.
          run: "on {{ $labels.node }}: systemctl restart covey. If it is lost for ever: covey node remove {{ $labels.node }}"
      - alert: CoveyNotBack
        expr: max by (node) (covey_problem{kind=~"catching-up|does-not-vote|not-joined"}) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ with $labels.node }}Node {{ . }}{{ else }}A node{{ end }} runs, but its copies do not count yet."
          run: covey status
      - alert: CoveyLeftOut
        expr: max by (node) (covey_problem{kind=~"outdated-secret|metadata-damaged|given-up"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} runs, but cannot take part again by itself.
          run: "on {{ $labels.node }}: covey status"
      - alert: CoveyNotWatched
        expr: |
          up{job="covey"} == 0 and on (job) (up{job="covey"} == 1)
            unless on () (covey_problem{kind="node-down"} == 1)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus, though the other nodes hear it."
          run: "on that box: is admin_listen set to an address that Prometheus reaches? covey doctor"
      - alert: CoveyRestarts
        expr: changes(process_start_time_seconds{job="covey"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} started {{ $value }} times within an hour."
          run: "on that box: journalctl -u covey"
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
          summary: The TLS certificate of node {{ $labels.node }} {{ if eq $labels.severity "broken" }}has ended{{ else }}ends soon{{ end }}.
          run: "renew it, then on {{ $labels.node }}: systemctl reload covey"

      # ---- disks
      - alert: CoveyDiskFull
        expr: max by (node, disk) (covey_problem{kind="disk-full"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }}: the disk of {{ $labels.disk }} is full."
          run: "delete objects, make room there, or add a node: covey invite"
      - alert: CoveyDiskNearlyFull
        expr: max by (node, disk) (covey_problem{kind="disk-nearly-full"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }}: the disk of {{ $labels.disk }} is nearly full."
          run: "delete objects, make room there, or add a node: covey invite"
      - alert: CoveyDiskFillsUp
        expr: |
          predict_linear(covey_disk_free_bytes[6h], 2 * 24 * 3600) < 0
            and covey_disk_free_bytes < 0.5 * covey_disk_size_bytes
            and covey_disk_free_bytes offset 6h
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: if it goes on as in the last 6 hours, the disk of {{ $labels.disk }} is full within 2 days."
          run: covey bucket list
      - alert: CoveyBadRecords
        expr: max by (node) (covey_problem{kind="bad-records"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Data on the disks of node {{ $labels.node }} went bad. It is fetched again from other nodes. The disk may be dying.
          run: "on {{ $labels.node }}: dmesg | grep -i error; smartctl -a /dev/DISK; covey repair status"

      # ---- what should have passed by itself
      - alert: CoveyCopiesMissing
        expr: max by (kind) (covey_problem{kind=~"copies-owed|blocks-to-repair|rows-wait"}) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: Some data has had too few copies for hours.
          run: covey status --jobs
      - alert: CoveyLayoutWaits
        expr: max by (severity) (covey_problem{kind="layout-change", severity!="note"}) > 0
        for: 1h
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: Data cannot move to its new places.
          run: covey status
      - alert: CoveyJobFails
        expr: covey_job_failing > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the background job {{ $labels.name }} has failed for hours."
          run: "on that box: covey status --jobs"

      # ---- metadata could not be rebuilt from the data folders
      - alert: CoveyNotRebuildable
        expr: max by (node) (covey_problem{kind="no-metadata-copy"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The metadata of node {{ $labels.node }} is not kept for a rebuild.
          run: "on {{ $labels.node }}: covey meta snapshot"
      - alert: CoveySnapshotOld  # three times the default of snapshot_interval
        expr: time() - covey_metadata_snapshot_timestamp_seconds > 3 * 24 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the last snapshot of the metadata is {{ $value | humanizeDuration }} old."
          run: "on that box: covey meta snapshot"

      # ---- events
      - alert: CoveyEventsDropped
        expr: max by (target) (covey_problem{kind="events-dropped"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Events for target {{ $labels.target }} are lost, because the backlog was full."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventTarget
        expr: max by (target) (covey_problem{kind=~"target-failing|target-behind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Events wait for target {{ $labels.target }}: it is away, or too slow."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventsRefused
        expr: max by (target) (covey_problem{kind=~"events-refused|events-given-up"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Target {{ $labels.target }} has not taken some events."
          run: covey event list {{ $labels.target }}
      - alert: CoveyEventBacklog
        expr: max by (node) (covey_problem{kind="event-backlog"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} has little room left for events that wait. Then the oldest are lost."
          run: covey event target list

      # ---- links
      - alert: CoveyLink
        expr: max by (link) (covey_problem{kind=~"link-failing|link-behind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Changes wait for link {{ $labels.link }}: the other side is away, or the line is too slow."
          run: covey link status {{ $labels.link }}
      - alert: CoveyLinkObjects
        expr: max by (link) (covey_problem{kind="link-objects-failed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} could not send some objects."
          run: covey link status {{ $labels.link }}
      # ---- the import from another store
      - alert: CoveyImport
        expr: max by (kind) (covey_problem{kind=~"import-failing|import-keys-failed|import-no-room"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The import from another store needs you: {{ $labels.kind }}."
          run: covey import status

      # ---- decisions
      - alert: CoveyQuota
        expr: max by (bucket, user) (covey_problem{kind="quota-nearly-used"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The quota of {{ with $labels.bucket }}bucket {{ . }}{{ else }}user {{ $labels.user }}{{ end }} is nearly used."
          run: covey {{ with $labels.bucket }}bucket quota {{ . }}{{ else }}user quota {{ $labels.user }}{{ end }}
      - alert: CoveyProblem  # every other kind
        expr: |
          max by (kind, severity, node) (covey_problem{severity!="note", kind!~"no-quorum|uploads-refused|data-lost|node-down|catching-up|does-not-vote|not-joined|outdated-secret|metadata-damaged|given-up|clock-wrong|clocks-differ|certificate-ends|disk-full|disk-nearly-full|bad-records|layout-change|no-metadata-copy|quota-nearly-used|events-dropped|target-failing|target-behind|events-refused|events-given-up|event-backlog|link-failing|link-behind|link-objects-failed|import-failing|import-keys-failed|import-no-room"}) > 0
        for: 15m
        labels: {severity: '{{ if eq $labels.severity "broken" }}critical{{ else }}warning{{ end }}'}
        annotations:
          summary: "{{ $labels.kind }}{{ with $labels.node }} (node {{ . }}){{ end }}"
          run: covey status
