#!/bin/bash
# sudo wants a terminal: `Defaults requiretty`
# who: Red Hat Enterprise Linux before 7.2, and whoever kept its `sudoers`
# lab: systemd
# refuses: you must have a tty
sudoers 'Defaults requiretty'
