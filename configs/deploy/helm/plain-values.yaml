# The values from which ../kubernetes/gridcached.yaml is rendered, for a release named gridcached.

clusterName: kubernetes
cpu: 0.5
auth: {enabled: false, existingSecret: gridcached}
networkPolicy: {enabled: true}
