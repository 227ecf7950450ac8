# Alerts about services, as with select = ["services"]. Scrape all nodes of one cluster in one job.
# Page by these rules, and send those of rules.yml, which name the causes, to a ticket queue or a chat.
groups:
  - name: linux-ha-services
    rules:
      # Nodes with quorum know best. If there is none, a service is as good as any node reports it.
      - record: instance:ha_service_state:trusted
        expr: |
          (ha_service_state == 1 and on (job, instance) ha_quorate == 1)
          or (ha_service_state == 1 unless on (job) ha_quorate == 1)
      - record: job_name:ha_service_down:bool
        expr: |
          max by (job, name) (instance:ha_service_state:trusted{state=~"down|unknown"})
          unless on (job, name) instance:ha_service_state:trusted{state=~"up|at-risk"}
          or max by (job, name) (ha_service_needs_action == 1 and on (job, instance, name) instance:ha_service_state:trusted{state="at-risk"})
      - record: job_name_state:ha_service_down:bool
        expr: |
          label_replace(job_name:ha_service_down:bool and on (job, name) instance:ha_service_state:trusted{state="at-risk"}, "state", "at-risk", "", "")
          or on (job, name) label_replace(job_name:ha_service_down:bool, "state", "down", "", "")
      # The labels state and site make an outage, or a further failed site, a new alert, which pages again.
      - alert: HAServiceOutage
        expr: |
          max by (job, name, site) (ha_service_site_down and on (job, instance, name) instance:ha_service_state:trusted)
            * on (job, name) group_left (state) job_name_state:ha_service_down:bool{state="at-risk"}
          or on (job, name) job_name_state:ha_service_down:bool
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ with $labels.site }}{{ . }} of {{ end }}{{ $labels.name }}
            {{ if or $labels.site (eq $labels.state "down") }}is down{{ else }}fails some of its clients{{ end }}: see ha status
      - alert: HAServiceAtRisk
        expr: max by (job, name) (instance:ha_service_state:trusted{state="at-risk"}) unless on (job, name) job_name:ha_service_down:bool
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.name }} is served, but one more failure would stop it: see ha status"}
