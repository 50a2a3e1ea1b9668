apiVersion: v2
name: vedette
description: Monitoring for a cluster, with brokers, a dashboard, and an agent on each node.
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.25.0-0"
