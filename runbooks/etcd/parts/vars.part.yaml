part: etcd/vars
description: Each of these is read from the host, unless the inventory sets it.
defaults: { sudo: true }       # etcd's data and keys belong to its own user
vars:
  etcd_service: { type: string, optional: true, description: The service that runs etcd }
  etcd_name: { type: string, optional: true, description: Its name in `etcdctl member list` }
  etcd_data: { type: path, optional: true, description: The folder of its data }
  client_url: { type: string, optional: true, description: Where a client on the host itself gets in }
  peer_url: { type: string, optional: true, description: Where the other members reach it }
  etcd_ca: { type: path, optional: true, description: The CA of its certificate }
  etcd_cert: { type: path, optional: true, description: A client certificate on the host }
  etcd_key: { type: path, optional: true, description: The key of `etcd_cert` }
