# promtool test rules services_test.yml
rule_files: [services.yml]
tests:
  - name: the nodes with quorum decide, and make one alert for each service
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x9}
      - {series: 'ha_quorate{job="c",instance="b"}', values: 1+0x9}
      - {series: 'ha_quorate{job="c",instance="c"}', values: 0+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="db",state="at-risk"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="db",state="down"}', values: 0+0x9}
      - {series: 'ha_service_state{job="c",instance="b",name="db",state="at-risk"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="c",name="db",state="down"}', values: 1+0x9}
      - {series: 'ha_service_needs_action{job="c",instance="c",name="db"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="web",state="up"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="old",state="stopped"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="mail",state="down"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="files",state="unknown"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="sites",state="at-risk"}', values: 1+0x9}
      - {series: 'ha_service_needs_action{job="c",instance="a",name="sites"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HAServiceAtRisk",name="db"}', value: 1}
          - {labels: '{alertname="HAServiceOutage",name="files"}', value: 1}
          - {labels: '{alertname="HAServiceOutage",name="mail"}', value: 1}
          - {labels: '{alertname="HAServiceOutage",name="sites"}', value: 1}
  - name: without any quorum, a service is down unless some node serves it
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 0+0x9}
      - {series: 'ha_quorate{job="c",instance="b"}', values: 0+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="db",state="down"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="b",name="db",state="down"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="a",name="web",state="at-risk"}', values: 1+0x9}
      - {series: 'ha_service_state{job="c",instance="b",name="web",state="down"}', values: 1+0x9}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="HAServiceOutage",name="db"}', value: 1}
          - {labels: '{alertname="HAServiceAtRisk",name="web"}', value: 1}
  - name: a further failed site and an outage are new alerts
    interval: 1m
    input_series:
      - {series: 'ha_quorate{job="c",instance="a"}', values: 1+0x19}
      - {series: 'ha_service_needs_action{job="c",instance="a",name="web"}', values: 1+0x19}
      - {series: 'ha_service_state{job="c",instance="a",name="web",state="at-risk"}', values: 1+0x14 0+0x4}
      - {series: 'ha_service_state{job="c",instance="a",name="web",state="down"}', values: 0+0x14 1+0x4}
      - {series: 'ha_service_site_down{job="c",instance="a",name="web",site="blog"}', values: _x5 1+0x9 stale}
      - {series: 'ha_service_site_down{job="c",instance="a",name="web",site="shop"}', values: _x10 1+0x4 stale}
    alert_rule_test:
      - eval_time: 4m
        alertname: HAServiceOutage
        exp_alerts:
          - exp_labels: {job: c, name: web, severity: critical, state: at-risk}
            exp_annotations: {summary: "web fails some of its clients: see ha status"}
      - eval_time: 14m
        alertname: HAServiceOutage
        exp_alerts:
          - exp_labels: {job: c, name: web, severity: critical, state: at-risk, site: blog}
            exp_annotations: {summary: "blog of web is down: see ha status"}
          - exp_labels: {job: c, name: web, severity: critical, state: at-risk, site: shop}
            exp_annotations: {summary: "shop of web is down: see ha status"}
      - eval_time: 19m
        alertname: HAServiceOutage
        exp_alerts:
          - exp_labels: {job: c, name: web, severity: critical, state: down}
            exp_annotations: {summary: "web is down: see ha status"}
