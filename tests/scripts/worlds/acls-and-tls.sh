#!/bin/bash
# ACLs deny by default, and the API speaks HTTPS only
# who: Consul as its security guide wants it
# lab: systemd consul-secure
