apiVersion: v2
name: gridcache
description: A GridCache cluster for Redis clients
type: application
version: 0.1.0
kubeVersion: ">=1.27.0-0"
