scope: orders
name: alpha
restapi:
  listen: 10.0.0.1:8008
etcd3:
  hosts: 10.0.0.9:2379
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /srv/orders
  bin_dir: /usr/pgsql-16/bin
  authentication:
    superuser:
      username: postgres
      password: not-to-be-printed
  parameters:
    shared_buffers: 2GB
