apiVersion: v2
name: actorbroker
description: A Kafka-compatible log broker with connectors, a schema registry and a web console
type: application
version: 2.0.0
appVersion: "2.0.0"
kubeVersion: ">=1.27.0-0"
keywords: [kafka, messaging, streaming]
