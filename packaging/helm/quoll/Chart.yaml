apiVersion: v2
name: quoll
description: An ensemble of Quoll, which is ZooKeeper in C#
type: application
# packaging/helm/build.sh sets version and appVersion to the version of the program.
version: 0.0.0
kubeVersion: ">=1.25.0-0"
