#!/bin/bash
# Consul is installed from HashiCorp's package: a unit of `Type=notify`, `/opt/consul`, `/etc/consul.d/consul.hcl`
# who: most
# lab: systemd
install -d -o consul -g consul -m 750 /opt/consul
mv /etc/consul.d/10-server.hcl /etc/consul.d/consul.hcl
echo 'data_dir = "/opt/consul"' >>/etc/consul.d/consul.hcl
# the others, as templates of fleets have it: with them lost Consul never calls itself ready
sed -i "/^retry_join /s/\"10.66.0.1$NUMBER\"\(, \)\?//" /etc/consul.d/consul.hcl
rmdir /var/lib/consul
cat >"$START_FILE" <<'UNIT'
[Unit]
Description=HashiCorp Consul
ConditionFileNotEmpty=/etc/consul.d/consul.hcl

[Service]
EnvironmentFile=-/etc/consul.d/consul.env
User=consul
Group=consul
ExecStart=/opt/lab/bin/consul agent -config-dir=/etc/consul.d/
ExecReload=/bin/kill --signal HUP $MAINPID
KillMode=process
KillSignal=SIGTERM
Restart=on-failure
LimitNOFILE=65536
Type=notify

[Install]
WantedBy=lab.target
UNIT
