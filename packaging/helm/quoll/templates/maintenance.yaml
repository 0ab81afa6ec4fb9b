{{- /* One idle pod for each volume, because volumes may be in different zones. The first can read the backups. */}}
{{- if .Values.maintenance }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $backup := eq $ordinal 0 | ternary $.Values.backup dict }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "quoll.name" $ }}-volume-{{ $ordinal }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "quoll.podLabels" $ | nindent 4 }}
    app.kubernetes.io/component: maintenance
spec:
  terminationGracePeriodSeconds: 1
  {{- include "quoll.pod" (dict "root" $ "account" $backup.serviceAccountName) | nindent 2 }}
    - name: data
      persistentVolumeClaim:
        claimName: data-{{ include "quoll.name" $ }}-{{ $ordinal }}
    {{- with $backup.existingClaim }}
    - name: backups
      persistentVolumeClaim:
        claimName: {{ quote . }}
    {{- end }}
  containers:
    - name: maintenance
      command: {{- include "quoll.script" (list $ "exec sleep infinity") | nindent 8 }}
      env: {{- include "quoll.jobEnv" $ | nindent 8 }}
      {{- with $backup.envSecret }}
      envFrom:
        - secretRef:
            name: {{ quote . }}
      {{- end }}
      resources: {{ toJson $.Values.resources }}
      {{- include "quoll.container" $ | nindent 6 }}
        - {name: data, mountPath: /data}
        {{- if $backup.existingClaim }}
        - {name: backups, mountPath: /backups}
        {{- end }}
{{- end }}
{{- end }}
