{{- /*
An upgrade skips the job if the cluster shows that the members stay the same. A rollback uses the stored manifest, and
Argo CD renders without a cluster, so they always run it. The job needs no other object of the release.
*/}}
{{- $name := include "quoll.name" . }}
{{- $size := int .Values.replicas }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- $sameSize := eq $size (dig "data" "replicas" (dig "spec" "replicas" 0 $set) $installed | int) }}
{{- /* A server after the third is not ready while it is missing from the members. */}}
{{- $allVote := or (eq $size 3) (ge (dig "status" "readyReplicas" 0 $set | int) $size) }}
{{- $down := not (dig "status" "readyReplicas" 0 $set) }}
{{- $skip := and $sameSize (or $allVote $down) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-members-before
  {{- include "quoll.metadata" . | nindent 2 }}
  annotations:
    helm.sh/hook: {{ if not $skip }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # A pod that cannot start now must not change the members much later.
  activeDeadlineSeconds: 300
  template:
    metadata:
      labels: {{- include "quoll.podLabels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "quoll.pod" (dict "root" . "optional" true) | nindent 6 }}
      containers:
        - name: members
          command: {{- include "quoll.script" (.Files.Get "scripts/members.sh" | list .) | nindent 12 }}
          env:
            - {name: CHART_REPLICAS, value: {{ quote $size }}}
            - {name: CHART_UPDATE_STRATEGY, value: {{ include "quoll.updateStrategy" . }}}
            - {name: CHART_CHECKSUM, value: {{ include "quoll.checksum" . | quote }}}
            - {name: QUOLL_SERVER, value: {{ include "quoll.connection" . | quote }}}
            {{- include "quoll.jobEnv" . | nindent 12 }}
          {{- $small := fromYaml "{requests: {cpu: 50m, memory: 64Mi}, limits: {cpu: 500m, memory: 256Mi}}" }}
          resources: {{ .Values.hookResources | default dict | mergeOverwrite $small | toJson }}
          {{- include "quoll.container" . | nindent 10 }}
