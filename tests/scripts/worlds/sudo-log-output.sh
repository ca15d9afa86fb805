#!/bin/bash
# sudo records what commands say: `Defaults log_output`
# who: hosts whose administrators are audited
# lab: systemd
sudoers 'Defaults log_output'
