apiVersion: v1
kind: Service
metadata:
  name: {{ include "quoll.name" . }}-headless
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  # Servers become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "quoll.serverLabels" . | nindent 4 }}
  ports:
    - {name: client, port: {{ include "quoll.port" . }}}
    - {name: quorum, port: 2888}
    - {name: election, port: 3888}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quoll.name" . }}
  {{- include "quoll.metadata" . | nindent 2 }}
spec:
  selector: {{- include "quoll.serverLabels" . | nindent 4 }}
  ports:
    - {name: client, port: {{ include "quoll.port" . }}}
