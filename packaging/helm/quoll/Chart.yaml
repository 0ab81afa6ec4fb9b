apiVersion: v2
name: quoll
description: An ensemble of Quoll, which is ZooKeeper in C#
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.25.0-0"
