apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
data:
  zoo.cfg: | {{- include "quoll.config" . | trim | nindent 4 }}
  servers: | {{- include "quoll.servers" . | trim | nindent 4 }}
  client.cfg: |
    client.secure={{ .Values.tls.enabled }}
    {{- if .Values.tls.enabled }}
    ssl.keyStore.location=/tls
    ssl.trustStore.location=/tls
    {{- end }}
    {{- include "quoll.keys" .Values.clientConfig | trim | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
