#!/bin/bash
# sudo records what is typed and what commands say: `Defaults log_input, log_output`
# who: hosts whose administrators are audited closely
# lab: systemd
sudoers 'Defaults log_input, log_output'
