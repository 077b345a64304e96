{{- if .Values.networkPolicy.enabled }}
{{- $name := include "javacluster.name" . }}
{{- $nodes := dict "podSelector" (dict "matchLabels" (include "javacluster.selector" . | fromYaml)) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "javacluster.labels" . | nindent 4 }}
spec:
  podSelector: {{ toJson $nodes.podSelector }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{{ toJson $nodes }}]
      ports: [{port: 8000, protocol: UDP}, {port: 8002}]
    # Peers and workers serve their logs without a token; gateways pass them on. The Jobs change the voters.
    - from:
        - podSelector:
            matchLabels:
              {{- include "javacluster.selector" . | nindent 14 }}
              app.kubernetes.io/component: gateway
        - podSelector:
            matchLabels:
              {{- include "javacluster.jobSelector" . | nindent 14 }}
        {{- range .Values.networkPolicy.monitoring }}
        - {{ toJson . }}
        {{- end }}
      ports: [{port: 8888}]
  egress:
    - to: [{{ toJson $nodes }}]
      ports: [{port: 8000, protocol: UDP}, {port: 8002}]
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-gateway
  labels:
    {{- include "javacluster.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "javacluster.selector" . | nindent 6 }}
      app.kubernetes.io/component: gateway
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8888}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
  egress:
    - {}  # the database and callbacks; a gateway runs no programs
{{- end }}
