{{- /* Describes the installed release. Pods read only replicas and clientConfig here, which need no restart. */}}
{{- $old := (lookup "v1" "ConfigMap" .Release.Namespace (include "quoll.name" .)).data | default dict }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
data:
  replicas: {{ quote .Values.replicas }}
  clientConfig: {{ include "quoll.keys" .Values.clientConfig | quote }}
  storageSize: {{ quote .Values.storage.size }}
  checksum: {{ include "quoll.checksum" . | quote }}
  {{- /* Pods of the chart 0.2.1000 need their files until they are replaced, and so does a rollback to that chart. */}}
  {{- range $file, $text := pick $old "zoo.cfg" "servers" "client.cfg" "start.sh" "members.sh" }}
  {{ $file }}: {{ quote $text }}
  {{- end }}
