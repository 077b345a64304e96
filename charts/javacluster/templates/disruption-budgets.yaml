{{- range $role := list "peer" "gateway" }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "javacluster.name" $ }}-{{ $role }}
  labels:
    {{- include "javacluster.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "javacluster.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
{{- end }}
