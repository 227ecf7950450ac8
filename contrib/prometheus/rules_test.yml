# promtool test rules rules_test.yml
rule_files: [rules.yml]
tests:
  - name: a node without quorum is not believed, and what the others say is one alert
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x9}
      - {series: 'ha_quorate{job="c",instance="b"}', values: 1+0x9}
      - {series: 'ha_quorate{job="c",instance="c"}', values: 0+0x9}
      - {series: 'ha_node_state{job="c",instance="a",node="c",state="unclean"}', values: 1+0x9}
      - {series: 'ha_node_state{job="c",instance="b",node="c",state="unclean"}', values: 1+0x9}
      - {series: 'ha_node_state{job="c",instance="c",node="a",state="unclean"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HANoQuorum"}', value: 1}
          - {labels: '{alertname="HANodeNotFenced",node="c"}', value: 1}
  - name: a lost node that no service waits for is only a warning
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x9}
      - {series: 'ha_node_state{job="c",instance="a",node="c",state="unclean"}', values: 1+0x9}
      - {series: 'ha_node_bypassed{job="c",instance="a",node="c"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HANodeLost",node="c"}', value: 1}
  - name: what was stopped on purpose is not down, and a clone has many owners
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x9}
      - {series: 'ha_resource_wanted{job="c",instance="a",resource="web"}', values: 1+0x9}
      - {series: 'ha_resource_up{job="c",instance="a",resource="web"}', values: 0+0x9}
      - {series: 'ha_resource_wanted{job="c",instance="a",resource="old"}', values: 0+0x9}
      - {series: 'ha_resource_up{job="c",instance="a",resource="old"}', values: 0+0x9}
      - {series: 'ha_resource_info{job="c",instance="a",resource="ip"}', values: 1+0x9}
      - {series: 'ha_resource_state{job="c",instance="a",resource="ip",node="a",role="started"}', values: 1+0x9}
      - {series: 'ha_resource_state{job="c",instance="a",resource="ip",node="b",role="started"}', values: 1+0x9}
      - {series: 'ha_resource_info{job="c",instance="a",resource="ping",clone="pings"}', values: 1+0x9}
      - {series: 'ha_resource_state{job="c",instance="a",resource="ping",node="a",role="started"}', values: 1+0x9}
      - {series: 'ha_resource_state{job="c",instance="a",resource="ping",node="b",role="started"}', values: 1+0x9}
      - {series: 'ha_operation_duration_seconds{job="c",instance="a",resource="db",node="a",operation="stop"}', values: 17+0x9}
      - {series: 'ha_operation_timeout_seconds{job="c",instance="a",resource="db",operation="stop"}', values: 20+0x9}
    promql_expr_test:
      - expr: count by (alertname, resource) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HAServiceDown",resource="web"}', value: 1}
          - {labels: '{alertname="HATwoOwners",resource="ip"}', value: 1}
          - {labels: '{alertname="HAOperationSlow",resource="db"}', value: 1}
  - name: the links of a dead peer, and targets of other jobs, raise nothing
    interval: 1m
    input_series:
      - {series: 'ha_link_up{job="c",instance="a",peer="b",link="1"}', values: 1+0x9}
      - {series: 'ha_link_up{job="c",instance="a",peer="b",link="2"}', values: 0+0x9}
      - {series: 'ha_link_up{job="c",instance="a",peer="c",link="1"}', values: 0+0x9}
      - {series: 'ha_up{job="c",instance="c"}', values: 1 stale}
      - {series: 'up{job="c",instance="c"}', values: 1 0+0x8}
      - {series: 'up{job="other",instance="x"}', values: 0+0x9}
    promql_expr_test:
      - expr: count by (alertname, peer) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HALinkDown",peer="b"}', value: 1}
          - {labels: '{alertname="HADaemonDown"}', value: 1}
  - name: a service that is not ready is one alert, and the reboot of its spare host is none
    interval: 1m
    input_series:
      - {series: 'ha_service_ready{job="c",instance="a",service="db"}', values: 0+0x15}
      - {series: 'ha_service_ready{job="c",instance="b",service="db"}', values: 0+0x15}
      - {series: 'ha_service_ready{job="c",instance="a",service="web"}', values: 1+0x7 0+0x7}
    promql_expr_test:
      - expr: count by (alertname, service) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="HANotReady",service="db"}', value: 1}
  - name: the lone survivor of two nodes reports its own checks, backends and outage
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 0+0x9}
      - {series: 'ha_problem{job="c",instance="a",code="service-down",object="web",severity="error"}', values: 1+0x9}
      - {series: 'ha_resource_healthy{job="c",instance="a",resource="web",node="a"}', values: 0+0x9}
      - {series: 'ha_backend_state{job="c",instance="a",resource="ip",node="a",state="unhealthy"}', values: 1+0x9}
      - {series: 'ha_quorate{job="d",instance="a"}', values: 0+0x9}
      - {series: 'ha_quorate{job="d",instance="b"}', values: 1+0x9}
      - {series: 'ha_problem{job="d",instance="a",code="service-down",object="web",severity="error"}', values: 1+0x9}
      - {series: 'ha_backend_state{job="d",instance="b",resource="ip",node="b",state="serving"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing",alertname!="HANoQuorum"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HAServiceDownWithoutQuorum",job="c"}', value: 1}
          - {labels: '{alertname="HACheckFails",job="c"}', value: 1}
          - {labels: '{alertname="HABackendOut",job="c"}', value: 1}
  - name: a database with a failing archive, a filling disk and a replica that lags
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x20}
      - {series: 'ha_problem{job="c",instance="a",code="archive-fails",object="db@a",severity="error"}', values: 1+0x20}
      - {series: 'ha_database_copy_unarchived_files{job="c",instance="a",database="db",node="a"}', values: 40+1x20}
      - {series: 'ha_database_copy_disk_used_ratio{job="c",instance="a",database="db",node="a"}', values: 0.9+0x20}
      - {series: 'ha_database_copy_disk_used_ratio{job="c",instance="a",database="db",node="b"}', values: 0.5+0x20}
      - {series: 'ha_database_copy_lag_bytes{job="c",instance="a",database="db",node="b"}', values: 1e9+0x20}
      - {series: 'ha_database_copy_lag_bytes{job="c",instance="a",database="db",node="c"}', values: 1e6+0x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="HAArchiveFails"}', value: 1}
          - {labels: '{alertname="HAArchiveBehind"}', value: 1}
          - {labels: '{alertname="HADatabaseDiskFills"}', value: 1}
          - {labels: '{alertname="HAReplicaLags"}', value: 1}
  - name: a resync that progresses is no alert, unlike a stalled one, a stale copy and a freeze
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x20}
      - {series: 'ha_volume_copy_state{job="c",instance="a",volume="whole",node="b",state="current"}', values: 1+0x20}
      - {series: 'ha_volume_copy_state{job="c",instance="a",volume="stale",node="b",state="stale"}', values: 1+0x20}
      - {series: 'ha_volume_copy_state{job="c",instance="a",volume="busy",node="b",state="synchronising"}', values: 1+0x20}
      - {series: 'ha_volume_copy_progress_ratio{job="c",instance="a",volume="busy",node="b"}', values: 0+0.01x20}
      - {series: 'ha_volume_copy_state{job="c",instance="a",volume="stalled",node="b",state="synchronising"}', values: 1+0x20}
      - {series: 'ha_volume_copy_progress_ratio{job="c",instance="a",volume="stalled",node="b"}', values: 0.5+0x20}
      - {series: 'ha_volume_frozen{job="c",instance="a",volume="whole"}', values: 0+0x20}
      - {series: 'ha_volume_frozen{job="c",instance="b",volume="frozen"}', values: 1+0x20}
    promql_expr_test:
      - expr: count by (alertname, volume) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="HAVolumeNotMirrored",volume="stale"}', value: 1}
          - {labels: '{alertname="HAVolumeNotMirrored",volume="stalled"}', value: 1}
          - {labels: '{alertname="HAVolumeFrozen",volume="frozen"}', value: 1}
