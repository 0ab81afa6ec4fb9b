{{- if and .Values.backup.enabled (not .Values.maintenance) }}
{{- $pod := printf "%s-0" (include "quoll.name" .) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "quoll.name" . }}-backup
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3000
      # A finished pod keeps the server's claim from being deleted, but alerts and operators must see a failure.
      ttlSecondsAfterFinished: {{ ternary 3600 86400 (hasSuffix " * * * *" .Values.backup.schedule) }}
      template:
        metadata:
          labels: {{- include "quoll.podLabels" . | nindent 12 }}
        spec:
          restartPolicy: Never
          # Only pods on the same node can share the server's volume.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      statefulset.kubernetes.io/pod-name: {{ $pod }}
          {{- include "quoll.pod" (dict "root" . "account" .Values.backup.serviceAccountName) | nindent 10 }}
            - name: data
              persistentVolumeClaim:
                claimName: data-{{ $pod }}
            {{- with .Values.backup.existingClaim }}
            - name: backups
              persistentVolumeClaim:
                claimName: {{ quote . }}
            {{- end }}
          containers:
            - name: backup
              command: {{- include "quoll.script" (list . `exec "$@"`) | nindent 16 }}
              args:
                - quoll
                - backup
                - {{ .Values.backup.bucket | default (printf "/backups/%s" (include "quoll.name" .)) | quote }}
                - --data=/data
                - --keep={{ .Values.backup.keep }}
                - --server={{ $pod }}.{{ include "quoll.domain" . }}:{{ include "quoll.port" . }}
              env: {{- include "quoll.jobEnv" . | nindent 16 }}
              {{- with .Values.backup.envSecret }}
              envFrom:
                - secretRef:
                    name: {{ quote . }}
              {{- end }}
              resources: {{ toJson .Values.resources }}
              {{- include "quoll.container" . | nindent 14 }}
                - {name: data, mountPath: /data}
                {{- if .Values.backup.existingClaim }}
                - {name: backups, mountPath: /backups}
                {{- end }}
{{- end }}
