# docs/operate/kubernetes.md explains the chart.

# 3, 5, 7 or 9. Change it with helm upgrade, never with kubectl scale.
replicas: 3

# RollingUpdate restarts the servers one by one. With OnDelete, a pod gets new values only when you delete it.
updateStrategy: RollingUpdate

# The pause between two pods of an update. It must exceed the time for which your DNS keeps a pod's address.
# 0 means 30 s, or 10 s with seven or more servers.
minReadySeconds: 0

# true stops ALL servers and the backups, and starts an idle pod on each volume, for example to restore a backup.
maintenance: false

image:
  # Required: where you have pushed the image of packaging/image/build.sh.
  repository: ""
  # By default the version of the packaged chart. Required if you install the chart from its directory.
  tag: ""
  pullPolicy: IfNotPresent
  # Such as [{name: my-registry}].
  pullSecrets: []

# Keys of zoo.cfg. A change restarts the servers one by one.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  enforceQuota: true
  # Clients may create their subtrees, but only the superuser may change the ACL of /.
  initialRootPermissions: cdrw
  # Below these paths, a create with an open ACL gets its parent's: see docs/operate/security.md.
  # inheritAcls: /app,/other

# A secret with the keys super-password, session-secret and, without TLS, server-password. By default the chart creates
# one. Required with Argo CD and helm template, which would generate new values at each rendering.
existingSecret: ""

# Without TLS, the servers log in to each other by SASL. A rolling update can move this value by one step:
# none, accept (logins of the others), send (its own login), require (logins of the others).
serverLogin: require

# An upgrade alone cannot change these: see docs/operate/kubernetes-recovery.md.
storage:
  size: 8Gi
  className: ""

# TLS for clients and between the servers. Choose it at the installation.
tls:
  enabled: false
  # Either a secret with tls.crt, tls.key and ca.crt,
  existingSecret: ""
  # or the issuer from which cert-manager gets one, such as {name: my-ca, kind: ClusterIssuer}.
  issuerRef: {}
  # Whether clients must show a certificate: need, want or none. With need, so must the console's users.
  clientAuth: need

networkPolicy:
  enabled: true
  # Peers of a NetworkPolicy. The default admits all pods of the namespace, and an empty list none.
  clientsFrom:
    - podSelector: {}
  metricsFrom:
    - podSelector: {}

metrics:
  # Opens port 7000.
  enabled: false
  podMonitor:
    enabled: false
    labels: {}

backup:
  enabled: false
  schedule: "17 * * * *"
  keep: 30d
  # Either a PersistentVolumeClaim,
  existingClaim: ""
  # or s3://bucket/prefix, and a secret with variables such as AWS_ACCESS_KEY_ID.
  bucket: ""
  envSecret: ""
  # A service account for backups and restores only, for example one with a cloud role for the bucket.
  serviceAccountName: ""

# For a server, and for the backup job. Give both four times the size of the tree.
resources:
  requests:
    cpu: 100m
    memory: 512Mi
  limits:
    memory: 512Mi

# For the job that changes the members. By default it requests 50m and 64Mi, and is limited to 500m and 256Mi.
# Your values are merged with these, so raise a limit together with its request.
hookResources: {}

# true: each server needs a node of its own. false: servers only prefer that.
requireSeparateNodes: true
topologySpreadConstraints: []
podAnnotations: {}
clusterDomain: cluster.local

# The rest is for the servers and the jobs.
# An existing service account. Quoll does not use the Kubernetes API, so the pods do not mount its token.
serviceAccountName: ""
priorityClassName: ""
podLabels: {}
# Environment variables, such as [{name: TZ, value: Europe/Paris}].
extraEnv: []
nodeSelector: {}
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# For files that config names, such as a JAAS file or a trust store.
extraVolumes: []
extraVolumeMounts: []

# Keys of the client configuration of quoll in the pods. Put a login here if config demands one.
clientConfig: {}
