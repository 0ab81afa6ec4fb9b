{{- define "quoll.name" -}}
{{ .Release.Name }}{{ if not (contains "quoll" .Release.Name) }}-quoll{{ end }}
{{- end }}

{{/* The domain of the servers' names. */}}
{{- define "quoll.domain" -}}
{{ include "quoll.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "quoll.port" -}}
{{ ternary 2281 2181 .Values.tls.enabled }}
{{- end }}

{{/* The first three servers, which are members at every size. */}}
{{- define "quoll.connection" -}}
{{- range until 3 }}
{{- if . }},{{ end }}{{ include "quoll.name" $ }}-{{ . }}.{{ include "quoll.domain" $ }}:{{ include "quoll.port" $ }}
{{- end }}
{{- end }}

{{/*
The lines of all servers. The file has the same three voters at every size: only a reconfig gives further votes, so
new pods can never be a quorum of their own.
*/}}
{{- define "quoll.servers" -}}
{{- range until (int .Values.replicas) -}}
server.{{ add1 . }}={{ include "quoll.name" $ }}-{{ . }}.{{ include "quoll.domain" $ }}:2888:3888:
{{- ternary "participant" "observer" (lt . 3) }};{{ if $.Values.tls.enabled }};{{ end }}{{ include "quoll.port" $ }}
{{ end }}
{{- end }}

{{/* toJson keeps large numbers from getting an exponent. */}}
{{- define "quoll.keys" -}}
{{- range $key, $value := . -}}
{{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}
{{ end }}
{{- end }}

{{- define "quoll.ownConfig" -}}
dataDir=/data
reconfigEnabled=true
standaloneEnabled=false
quorumListenOnAllIPs=true
sessionSecretFile=/secret/session-secret
admin.enableServer=true
admin.serverAddress=127.0.0.1
admin.serverPort=8080
{{- if .Values.metrics.enabled }}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpPort=7000
{{- end }}
{{- if .Values.tls.enabled }}
sslQuorum=true
ssl.clientAuth={{ .Values.tls.clientAuth }}
ssl.keyStore.location=/tls
ssl.trustStore.location=/tls
ssl.quorum.keyStore.location=/tls
ssl.quorum.trustStore.location=/tls
{{- end }}
{{- end }}

{{- define "quoll.config" -}}
{{ include "quoll.ownConfig" . }}
{{ include "quoll.keys" .Values.config }}
{{- end }}

{{- define "quoll.labels" -}}
app.kubernetes.io/name: quoll
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quoll.serverLabels" -}}
{{ include "quoll.labels" . }}
app.kubernetes.io/component: server
{{- end }}

{{- define "quoll.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels: {{- include "quoll.labels" . | nindent 2 }}
{{- end }}

{{/* The settings of all pods. It ends with the list of volumes, which the caller may continue. */}}
{{- define "quoll.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
volumes:
  - name: chart
    configMap:
      name: {{ include "quoll.name" . }}
  - name: secret
    secret:
      secretName: {{ .Values.existingSecret | default (include "quoll.name" .) | quote }}
  - name: tmp
    emptyDir: {}
  {{- if .Values.tls.enabled }}
  - name: tls
    secret:
      secretName: {{ .Values.tls.existingSecret | default (printf "%s-tls" (include "quoll.name" .)) | quote }}
  {{- end }}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The settings of all containers. It ends with the list of mounts, which the caller may continue. */}}
{{- define "quoll.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
volumeMounts:
  - {name: chart, mountPath: /chart}
  - {name: secret, mountPath: /secret}
  - {name: tmp, mountPath: /tmp}
  {{- if .Values.tls.enabled }}
  - {name: tls, mountPath: /tls}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
