{{/*
The servers' pod. It contains all their settings, so a pod keeps those of its own revision. Nothing here depends on
replicas, so scaling restarts no server.
*/}}
{{- define "quoll.serverPod" -}}
metadata:
  labels: {{- include "quoll.podLabels" . | nindent 4 }}
    app.kubernetes.io/component: server
  {{- with .Values.podAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  terminationGracePeriodSeconds: 30
  topologySpreadConstraints: {{ toJson .Values.topologySpreadConstraints }}
  affinity:
    podAntiAffinity:
      {{- $servers := dict "matchLabels" (include "quoll.serverLabels" . | fromYaml) }}
      {{- $sameNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $servers | toJson }}
      {{- if .Values.requireSeparateNodes }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - {{ $sameNode }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm: {{ $sameNode }}
      {{- end }}
  {{- include "quoll.pod" (dict "root" .) | nindent 2 }}
    - name: conf
      emptyDir: {}
  containers:
    - name: quoll
      command: {{- include "quoll.script" (.Files.Get "scripts/start.sh" | list .) | nindent 8 }}
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: QUOLL_SERVER
          value: $(POD_NAME).{{ include "quoll.domain" . }}:{{ include "quoll.port" . }}
        - {name: CHART_CONFIG, value: {{ include "quoll.config" . | include "quoll.literal" }}}
        {{- if ne (include "quoll.loginStep" .) "0" }}
        - {name: CHART_SERVER_LOGIN, value: "true"}
        {{- end }}
        {{- include "quoll.env" . | nindent 8 }}
      ports:
        - {name: client, containerPort: {{ include "quoll.port" . }}}
        - {name: quorum, containerPort: 2888}
        - {name: election, containerPort: 3888}
        {{- if .Values.metrics.enabled }}
        - {name: metrics, containerPort: 7000}
        {{- end }}
      # The admin server listens only on loopback, which httpGet does not reach.
      {{- $curl := `curl, --fail-with-body, --silent, --show-error, --noproxy, "*"` }}
      startupProbe:
        exec:
          command: [{{ $curl }}, "http://127.0.0.1:8080/startupz"]
        periodSeconds: 2
        timeoutSeconds: 30
        failureThreshold: 300
      # On an overloaded node, even the start of curl takes seconds, and a restart would only add to the load.
      livenessProbe:
        exec:
          command: [{{ $curl }}, "http://127.0.0.1:8080/livez"]
        timeoutSeconds: 30
        failureThreshold: 3
      readinessProbe:
        exec:
          command: {{- include "quoll.script" (.Files.Get "scripts/ready.sh" | list .) | nindent 12 }}
        periodSeconds: 5
        # The script limits its health check to 5 s. Only the request for a vote takes longer.
        timeoutSeconds: 120
        failureThreshold: 2
      resources: {{ toJson .Values.resources }}
      {{- include "quoll.container" . | nindent 6 }}
        - {name: conf, mountPath: /conf}
        - {name: data, mountPath: /data}
{{- end }}
