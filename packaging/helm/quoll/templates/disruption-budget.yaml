apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "quoll.serverLabels" . | nindent 6 }}
