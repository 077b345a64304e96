{{- /* Helm does not own the Secrets that this Job creates, so upgrades and rollbacks leave them alone. */}}
{{- $name := include "javacluster.name" . }}
{{- define "javacluster.hook" -}}
name: {{ include "javacluster.name" .root }}-setup
labels:
  app.kubernetes.io/part-of: {{ .root.Release.Name | quote }}  # `helm uninstall` leaves a failed hook behind
annotations:
  # A rollback may return to a revision that this Job has refused.
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-weight: {{ quote .weight }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "javacluster.hook" (dict "root" . "weight" 0) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "javacluster.hook" (dict "root" . "weight" 0) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]  # can't be restricted by name
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, update]
    resourceNames:
      {{- range list "authority" "peer" "worker" "gateway" "tokens" }}
      - {{ $name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "javacluster.hook" (dict "root" . "weight" 1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-setup}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-setup, namespace: {{ quote .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "javacluster.hook" (dict "root" . "weight" 2) | nindent 2 }}
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {operator: In, values: [78]}}  # invalid settings
  template:
    spec:
      {{- include "javacluster.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-setup
      restartPolicy: Never
      nodeSelector: {{ toJson .Values.peers.nodeSelector }}
      tolerations: {{ toJson .Values.peers.tolerations }}
      containers:
        - name: setup
          {{- include "javacluster.container" (dict "root" . "roles" (list "peer" "worker" "gateway")) | nindent 10 }}
          command: [javacluster, kubernetes, secrets]
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
