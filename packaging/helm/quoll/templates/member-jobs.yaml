{{- range $step, $hooks := dict "before" "pre-upgrade,pre-rollback" "after" "post-install,post-upgrade,post-rollback" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "quoll.name" $ }}-members-{{ $step }}
  {{- include "quoll.metadata" $ | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # A pod that cannot start now must not change the members much later.
  activeDeadlineSeconds: 300
  template:
    metadata:
      labels: {{- include "quoll.labels" $ | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "quoll.pod" $ | nindent 6 }}
      containers:
        - name: members
          # Unlike the deadline, timeout leaves the pod and its log.
          command: [timeout, "240", bash, /chart/members.sh, {{ $step }}]
          env:
            - name: SERVERS
              value: {{ include "quoll.servers" $ | replace ":observer" ":participant" | quote }}
            - name: QUOLL_SERVER
              value: {{ include "quoll.connection" $ }}
            - {name: QUOLL_CLIENT_CONFIGURATION, value: /chart/client.cfg}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          {{- include "quoll.container" $ | nindent 10 }}
{{- end }}
