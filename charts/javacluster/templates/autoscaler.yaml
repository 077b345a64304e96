{{- $name := include "javacluster.name" . }}
{{- with .Values.workers.autoscaling }}
{{- if .enabled }}
{{- if not (or .cpuPercent .backlogPerWorker) }}
{{- fail "workers.autoscaling: set cpuPercent or backlogPerWorker" }}
{{- end }}
{{- if gt (int .minReplicas) (int .maxReplicas) }}
{{- fail "workers.autoscaling: minReplicas exceeds maxReplicas" }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}-worker
  labels:
    {{- include "javacluster.labels" $ | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ $name }}-worker}
  minReplicas: {{ .minReplicas }}
  maxReplicas: {{ .maxReplicas }}
  metrics:
    {{- with .cpuPercent }}
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ . }}}}
    {{- end }}
    {{- with .backlogPerWorker }}
    - type: External
      external:
        metric:
          name: javacluster_backlog_jobs
          selector: {matchLabels: {service: {{ $name }}-nodes}}
        target: {type: AverageValue, averageValue: {{ quote . }}}
    {{- end }}
{{- end }}
{{- end }}
