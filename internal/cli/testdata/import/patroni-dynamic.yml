loop_wait: 10
postgresql:
  parameters:
    max_connections: 300
    max_wal_senders: 10
  pg_hba:
  - hostssl orders app 10.0.0.0/24 scram-sha-256
  use_pg_rewind: true
synchronous_mode: true
ttl: 30
