# Node b of three on one machine; start all of configs/sidecar/three-nodes-tls.
#
# Create the certificates with gridctl; see the Security page of the manual. Paths are relative to the working
# directory of gridcached.

local_node_id: b
local_address: 127.0.0.1:7947
cluster_name: three-nodes
seed_addrs: [127.0.0.1:7946, 127.0.0.1:7947, 127.0.0.1:7948]

replica_count: 2

network:
  tls:
    ca_file: .build/certificates/ca.pem
    certificate_file: .build/certificates/b.pem
    key_file: .build/certificates/b.key

storage:
  max_memory_mb: 256
  max_value_mb: 4

resp:
  bind_addr: 127.0.0.1:6380

http:
  bind_addr: 127.0.0.1:7981
