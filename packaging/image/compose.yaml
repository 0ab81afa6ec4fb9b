# Three Quoll servers on one machine. Set QUOLL_IMAGE to the image's name, such as quoll:VERSION.
# Clients connect to localhost:2181,localhost:2182,localhost:2183, or from this project's containers to
# zoo1:2181,zoo2:2181,zoo3:2181. The servers require no login, so their ports are published only on loopback.
x-server: &server
  image: ${QUOLL_IMAGE:?set QUOLL_IMAGE to the name of the image}
  restart: unless-stopped
  user: "1000"
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  healthcheck:
    test: quoll health --ready
    interval: 10s
    start_period: 30s

x-environment: &environment
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181

services:
  zoo1:
    <<: *server
    hostname: zoo1
    environment:
      <<: *environment
      ZOO_MY_ID: "1"
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["data1:/data", "datalog1:/datalog"]

  zoo2:
    <<: *server
    hostname: zoo2
    environment:
      <<: *environment
      ZOO_MY_ID: "2"
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["data2:/data", "datalog2:/datalog"]

  zoo3:
    <<: *server
    hostname: zoo3
    environment:
      <<: *environment
      ZOO_MY_ID: "3"
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["data3:/data", "datalog3:/datalog"]

# Each server needs both volumes: data has the snapshots, and datalog the most recent writes.
volumes:
  data1:
  datalog1:
  data2:
  datalog2:
  data3:
  datalog3:
