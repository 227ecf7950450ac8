# Alert rules for Linux-HA. Scrape all nodes of one cluster in one job.
# Every node exports the whole cluster: the rules believe those that have quorum,
# and make one alert of what they say.
groups:
  - name: linux-ha
    rules:
      - alert: HADaemonDown
        expr: (up == 0 and on (job, instance) last_over_time(ha_up[7d])) or ha_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The daemon at {{ $labels.instance }} does not answer"}
      - alert: HANoQuorum
        expr: ha_quorate == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no quorum"}
      - alert: HATwoLeaders
        expr: sum by (job) (ha_leader) > 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Split brain: two nodes lead, so a service may run twice"}
      - alert: HAServiceDown
        expr: max by (job, resource) (ha_resource_wanted > ha_resource_up and on (job, instance) ha_quorate == 1)
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.resource }} should be serving but is not"}
      - alert: HAServiceDownWithoutQuorum
        expr: max by (job, object) (ha_problem{code=~"service-down|no-holder"}) unless on (job) ha_quorate == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.object }} is down on a node without quorum, and no other node is known to run it"}
      - alert: HACheckFails
        expr: min by (job, resource, node) (ha_resource_healthy) == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A health check of {{ $labels.resource }} fails on {{ $labels.node }}"}
      - alert: HABackendOut
        expr: max by (job, resource, node, state) (ha_backend_state{state!~"serving|draining"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is {{ $labels.state }} in the balancer of {{ $labels.resource }}"}
      - alert: HATwoOwners
        expr: max by (job, resource) (count by (job, instance, resource) (ha_resource_state{role="started"}) > 1 and on (job, instance, resource) ha_resource_info{clone=""})
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.resource }} runs on more than one node"}
      - alert: HANodeNotFenced
        expr: max by (job, node) (ha_node_state{state="unclean"} == 1 and on (job, instance) ha_quorate == 1 unless on (job, instance, node) ha_node_bypassed == 1)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.node }} is lost and not fenced, so its services that need fencing are not recovered"}
      - alert: HANodeLost
        expr: max by (job, node) (ha_node_bypassed == 1 and on (job, instance) ha_quorate == 1)
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is lost; no service waits for its fencing"}
      - alert: HAFenceDeviceFails
        expr: max by (job, device) (ha_fence_device_up == 0 and on (job, instance) ha_quorate == 1)
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The fence device {{ $labels.device }} does not work"}
      - alert: HATrouble
        expr: max by (job, code, object) (ha_warning{level="error", code!~"no-quorum|node-lost|node-off|last-node|not-running|fence-device.*|archive-.*|volume-frozen|clocks-apart"})
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "ha status shows the error {{ $labels.code }} {{ $labels.object }}"}
      - alert: HANodeFenced
        expr: max by (job, node) (increase(ha_fencings_total{result="ok"}[15m]) > 0)
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} was fenced"}
      - alert: HANodeOffline
        expr: max by (job, node) (ha_node_state{state="offline"} == 1 and on (job, instance) ha_quorate == 1)
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is offline"}
      - alert: HANotReady
        expr: max by (job, service) (ha_service_ready) == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "One failure would take {{ $labels.service }} down until an administrator acts: see ha ready"}
      - alert: HANoSpare
        expr: max by (job) (ha_warning{code="last-node"} and on (job, instance) ha_quorate == 1)
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "One node is left to run services, so there is no failover"}
      - alert: HALinkDown
        expr: ha_link_up == 0 and on (job, instance, peer) ha_link_up == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Link {{ $labels.link }} from {{ $labels.node }} to {{ $labels.peer }} is down"}
      - alert: HAResourceFailed
        expr: max by (job, resource, node) (ha_resource_failures > 0 and on (job, instance) ha_quorate == 1)
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.resource }} has failed on {{ $labels.node }}"}
      - alert: HAOperationSlow
        expr: max by (job, resource, operation) (ha_operation_duration_seconds / ignoring (node) group_left ha_operation_timeout_seconds > 0.8 and on (job, instance) ha_quorate == 1)
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.operation }} of {{ $labels.resource }} took more than 80% of its timeout"}
      - alert: HANodeSetAside
        expr: max by (job, node, mode) (ha_node_mode == 1 and on (job, instance) ha_quorate == 1)
        for: 4h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} has been in {{ $labels.mode }} for hours"}
      - alert: HAResourceUnmanaged
        expr: max by (job, resource) (ha_resource_managed == 0 and on (job, instance) ha_quorate == 1)
        for: 4h
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.resource }} has been unmanaged or in maintenance for hours"}
      - alert: HABanLeftOver
        expr: max by (job, constraint) (ha_cluster_pacemaker_location_constraints{constraint=~"cli-ban-.*"})
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "The ban {{ $labels.constraint }} is more than a day old"}
      - alert: HAArchiveFails
        expr: max by (job, code, object) (ha_problem{code=~"archive-fails|archive-gap"} and on (job, instance) ha_quorate == 1)
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The WAL archive of {{ $labels.object }} is incomplete: {{ $labels.code }}"}
      - alert: HAArchiveBehind
        expr: max by (job, database, node) (ha_database_copy_unarchived_files) > 32
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} has {{ $value }} WAL files of {{ $labels.database }} to archive"}
      - alert: HADatabaseDiskFills
        expr: max by (job, database, node) (ha_database_copy_disk_used_ratio) >= 0.85
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A disk of {{ $labels.database }} on {{ $labels.node }} is {{ $value | humanizePercentage }} full"}
      - alert: HAReplicaLags
        expr: max by (job, database, node) (ha_database_copy_lag_bytes) > 256 * 2^20
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The replica of {{ $labels.database }} on {{ $labels.node }} is {{ $value | humanize1024 }}B behind"}
      - alert: HAVolumeFrozen
        expr: max by (job, volume) (ha_volume_frozen) == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Writes to {{ $labels.volume }} are frozen, because its primary has lost the other copy"}
      # A resync needs no action while it progresses.
      - alert: HAVolumeNotMirrored
        expr: |
          max by (job, volume, node) (ha_volume_copy_state{state!="current"} and on (job, instance) ha_quorate == 1)
          unless on (job, volume, node) delta(ha_volume_copy_progress_ratio[30m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The copy of {{ $labels.volume }} on {{ $labels.node }} is not current, and no resync progresses: see ha status"}
      - alert: HAAlertsFail
        expr: max by (job, object) (ha_warning{code="alert-fails"} and on (job, instance) ha_quorate == 1)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The alert {{ $labels.object }} is not delivered"}
      - alert: HACertificateExpires
        expr: ha_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations: {summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 30 days"}
      - alert: HAVersionsMixed
        expr: count by (job) (count by (job, version) (ha_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "The nodes have run different versions for a day"}
      - alert: HAClocksApart
        expr: abs(ha_clock_offset_seconds) > 5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} is more than 5 s off that of the leader"}
