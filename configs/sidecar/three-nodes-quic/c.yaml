# Node c of three on one machine; start all of configs/sidecar/three-nodes-quic.
#
# Create the certificates with gridctl; see the Security page of the manual. Paths are relative to the working
# directory of gridcached.

local_node_id: c
local_address: 127.0.0.1:7948
cluster_name: three-nodes
seed_addrs: [127.0.0.1:7946, 127.0.0.1:7947, 127.0.0.1:7948]

replica_count: 2

network:
  type: quic
  tls:
    ca_file: .build/certificates/ca.pem
    certificate_file: .build/certificates/c.pem
    key_file: .build/certificates/c.key

storage:
  max_memory_mb: 256
  max_value_mb: 4

resp:
  bind_addr: 127.0.0.1:6381

http:
  bind_addr: 127.0.0.1:7982
