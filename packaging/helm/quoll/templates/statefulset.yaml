apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  replicas: {{ if .Values.maintenance }}0{{ else }}{{ .Values.replicas }}{{ end }}
  serviceName: {{ include "quoll.name" . }}-headless
  # The first pod is not ready without the others. Updates still take one pod at a time.
  podManagementPolicy: Parallel
  # Until DNS has forgotten a restarted pod's address, the next must not stop: two dead addresses can cost a client its
  # session. Clients of seven servers make shorter attempts, and their update must fit into Helm's five minutes.
  minReadySeconds: {{ .Values.minReadySeconds | default (ternary 30 10 (le (int .Values.replicas) 5)) }}
  updateStrategy:
    {{- if eq (toString .Values.updateStrategy) "OnDelete" }}
    type: OnDelete
    rollingUpdate: null
    {{- else }}
    type: RollingUpdate
    rollingUpdate: {partition: 0}
    {{- end }}
  selector:
    matchLabels: {{- include "quoll.serverLabels" . | nindent 6 }}
  template: {{- include "quoll.serverPod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
