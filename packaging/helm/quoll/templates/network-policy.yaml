{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "quoll.serverLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2888}, {port: 3888}]
      from:
        - podSelector:
            matchLabels: {{- include "quoll.serverLabels" . | nindent 14 }}
    - ports: [{port: {{ include "quoll.port" . }}}]
      from:
        - podSelector:
            matchLabels: {{- include "quoll.labels" . | nindent 14 }}
        {{- range .Values.networkPolicy.clientsFrom }}
        - {{ toJson . }}
        {{- end }}
    {{- /* A rule with an empty list would admit everybody. */}}
    {{- if and .Values.metrics.enabled .Values.networkPolicy.metricsFrom }}
    - ports: [{port: 7000}]
      from: {{ toJson .Values.networkPolicy.metricsFrom }}
    {{- end }}
{{- end }}
