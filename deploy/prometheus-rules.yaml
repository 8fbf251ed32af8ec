# Alerts for Prometheus; docs/operate/function.md explains them. A counter appears with its first event, which `increase` does not see.
# So the alerts for single events also look for new series.
groups:
# From the metrics of kube-apiserver. These work wherever the function runs, and also when it is down.
# Kubernetes 1.38 renames two counters from _count to _total, and has both. `or` keeps one alert for the two.
- name: postern-api-server
  rules:
  - alert: PosternFailedOpen
    expr: |
      increase(apiserver_admission_webhook_fail_open_count{name=~".+[.]policy[.]admission[.]k8s[.]io"}[10m]) > 0
      or (apiserver_admission_webhook_fail_open_count{name=~".+[.]policy[.]admission[.]k8s[.]io"} > 0
        unless last_over_time(apiserver_admission_webhook_fail_open_count[1h] offset 10m))
      or increase(apiserver_admission_webhook_fail_open_total{name=~".+[.]policy[.]admission[.]k8s[.]io"}[10m]) > 0
      or (apiserver_admission_webhook_fail_open_total{name=~".+[.]policy[.]admission[.]k8s[.]io"} > 0
        unless last_over_time(apiserver_admission_webhook_fail_open_total[1h] offset 10m))
    labels: {severity: critical}
    annotations:
      summary: Requests were admitted without their policies, because the call of postern failed. Run `postern doctor`.
  - alert: PosternFailedClosed
    expr: |
      increase(apiserver_admission_webhook_rejection_count{name=~".+[.]policy[.]admission[.]k8s[.]io", error_type="calling_webhook_error"}[10m]) > 0
      or (apiserver_admission_webhook_rejection_count{name=~".+[.]policy[.]admission[.]k8s[.]io", error_type="calling_webhook_error"} > 0
        unless last_over_time(apiserver_admission_webhook_rejection_count[1h] offset 10m))
      or increase(apiserver_admission_webhook_rejection_total{name=~".+[.]policy[.]admission[.]k8s[.]io", error_type="calling_webhook_error"}[10m]) > 0
      or (apiserver_admission_webhook_rejection_total{name=~".+[.]policy[.]admission[.]k8s[.]io", error_type="calling_webhook_error"} > 0
        unless last_over_time(apiserver_admission_webhook_rejection_total[1h] offset 10m))
    labels: {severity: critical}
    annotations:
      summary: Requests were refused, because the call of postern failed. Run `postern doctor`.
  - alert: PosternFilterFailing
    expr: |
      increase(apiserver_admission_match_condition_evaluation_errors_total{name=~".+[.]policy[.]admission[.]k8s[.]io"}[10m]) > 0
      or (apiserver_admission_match_condition_evaluation_errors_total{name=~".+[.]policy[.]admission[.]k8s[.]io"} > 0
        unless last_over_time(apiserver_admission_match_condition_evaluation_errors_total[1h] offset 10m))
    labels: {severity: critical}
    annotations:
      summary: A prefilter failed, so a request was refused or admitted without a call. Set `prefilter` to false and sync.
# Needs no traffic. The job `postern` scrapes the Node servers, or asks /healthz of any function through the blackbox exporter.
- name: postern-reachable
  rules:
  - alert: PosternDown
    expr: |
      max(up{job="postern"}) == 0 or max(probe_success{job="postern"}) == 0
      or (max(last_over_time(up{job="postern"}[1d])) unless max(up{job="postern"}))
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: The function does not answer. `postern status` says what each cluster admits and refuses meanwhile.
# From /metrics of each Node server.
- name: postern-server
  rules:
  - alert: PosternUndecided
    expr: |
      increase(postern_reviews_total{result="unavailable"}[10m]) > 0
      or (postern_reviews_total{result="unavailable"} > 0 unless last_over_time(postern_reviews_total[1h] offset 10m))
    labels: {severity: critical}
    annotations:
      summary: Reviews were throttled or could not be decided. The log of the server says why.
  - alert: PosternStoreFailing
    expr: increase(postern_checks_total{result="failed"}[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: The server cannot read the store, and gets no updates. Its log says why.
  - alert: PosternRefusingCalls
    expr: increase(postern_refused_total{reason="wrong-token"}[5m]) > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Calls for a cluster have a wrong token or source address. Run `postern doctor`.
# From `postern report -o prometheus`; docs/guides/audit.md has the route for Alertmanager.
- name: postern-audit
  rules:
  # Such a workload cannot get new Pods. Each owner gets one alert; without an owner, it has no such label.
  - alert: PosternDeniedWorkloads
    expr: sum by (owner) (postern_audit_findings{result="denied"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Stored workloads would be denied if they were created again. `postern report --owner` with this owner lists them.
  # The second part fires when the job that writes the metrics has stopped.
  - alert: PosternAuditMissing
    expr: postern_audit_current == 0 or time() - postern_audit_timestamp_seconds > 4 * 3600
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The audit of a cluster is missing, old, unsigned or cut short, so violations go unseen. `postern report` says why.
