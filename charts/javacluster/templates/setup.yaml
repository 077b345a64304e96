{{- /* Helm does not own the Secrets that the Jobs write, so upgrades and rollbacks leave them alone. */}}
{{- $name := include "javacluster.name" . }}
{{- /* A rollback may return to a revision that the setup Job has refused. */}}
{{- $before := "pre-install,pre-upgrade,pre-rollback" }}
{{- $after := "post-install,post-upgrade,post-rollback" }}
{{- $both := printf "%s,%s" $before $after }}
{{- define "javacluster.hook" -}}
name: {{ include "javacluster.name" .root }}-{{ default "setup" .job }}
labels:
  app.kubernetes.io/part-of: {{ .root.Release.Name | quote }}  # `helm uninstall` leaves a failed hook behind
annotations:
  helm.sh/hook: {{ .events }}
  helm.sh/hook-weight: {{ quote .weight }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "javacluster.hook" (dict "root" . "events" $both "weight" 0) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "javacluster.hook" (dict "root" . "events" $both "weight" 0) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]  # can't be restricted by name
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, update]
    resourceNames:
      {{- range list "authority" "peer" "worker" "gateway" "tokens" "members" }}
      - {{ $name }}-{{ . }}
      {{- end }}
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]  # their labels name the installed release
    resourceNames: [{{ $name }}-peer, {{ $name }}-worker, {{ $name }}-gateway]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "javacluster.hook" (dict "root" . "events" $both "weight" 1) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-setup}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-setup, namespace: {{ quote .Release.Namespace }}}
{{- $setup := dict "job" "setup" "events" $before "command" (list "secrets" "--scale") }}
{{- $voters := dict "job" "voters" "events" $after "command" (list "voters") }}
{{- range list $setup $voters }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "javacluster.hook" (dict "root" $ "job" .job "events" .events "weight" 2) | nindent 2 }}
spec:
  backoffLimit: 2
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {operator: In, values: [78]}}  # invalid settings, or a refused change
  template:
    metadata:
      labels:
        {{- include "javacluster.jobSelector" $ | nindent 8 }}
    spec:
      {{- include "javacluster.pod" $ | nindent 6 }}
      terminationGracePeriodSeconds: 1  # the Job of an interrupted upgrade must not run beside its successor
      serviceAccountName: {{ $name }}-setup
      restartPolicy: Never
      nodeSelector: {{ toJson $.Values.peers.nodeSelector }}
      tolerations: {{ toJson $.Values.peers.tolerations }}
      containers:
        - name: {{ .job }}
          {{- include "javacluster.container" (dict "root" $ "isJob" true "roles" (list "peer" "worker" "gateway")) | nindent 10 }}
          command: {{ concat (list "javacluster" "kubernetes") .command | toJson }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
{{- end }}
