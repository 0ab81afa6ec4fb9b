apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "quoll.name" . }}-headless
  # The first pod is not ready without the others. Updates still take one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "quoll.serverLabels" . | nindent 6 }}
  # Nothing in the template depends on replicas, so scaling restarts no server.
  template:
    metadata:
      labels: {{- include "quoll.serverLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ print (include "quoll.config" .) (.Files.Get "scripts/start.sh") | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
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
      {{- include "quoll.pod" . | nindent 6 }}
        - name: conf
          emptyDir: {}
      containers:
        - name: quoll
          command: [bash, /chart/start.sh]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: QUOLL_SERVER
              value: $(POD_NAME).{{ include "quoll.domain" . }}:{{ include "quoll.port" . }}
            - {name: QUOLL_CLIENT_CONFIGURATION, value: /chart/client.cfg}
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
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            exec:
              command: [{{ $curl }}, "http://127.0.0.1:8080/livez"]
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec:
              command: [{{ $curl }}, "http://127.0.0.1:8080/readyz"]
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{ toJson .Values.resources }}
          {{- include "quoll.container" . | nindent 10 }}
            - {name: conf, mountPath: /conf}
            - {name: data, mountPath: /data}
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
