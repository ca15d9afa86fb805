#!/bin/bash
# the login records its session, and standard error goes where standard output goes
# who: jump hosts and shared accounts
# refuses: standard error is mixed into standard output
# lab: runit
echo 'exec > >(tee -a ~/session.log) 2>&1' >/home/ops/.bashrc
