# The settings of one member, apart from those for ZooKeeper. Patroni's timeouts keep their defaults.
scope: db
name: $name
restapi:
  listen: $host:8008
  connect_address: $host:8008
bootstrap:
  dcs: {}
  initdb: [no-sync]
postgresql:
  listen: $host:5432
  connect_address: $host:5432
  bin_dir: $programs
  data_dir: $home/data
  pgpass: $home/pgpass
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  basebackup: {checkpoint: fast}
  pg_hba:
    - host all all 127.0.0.0/8 trust
    - host replication all 127.0.0.0/8 trust
  parameters:
    fsync: "off"
    shared_buffers: 16MB
    unix_socket_directories: $home
