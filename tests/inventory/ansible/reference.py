"""Asks the installed Ansible about many inventories, with one start-up.

Each argument is a folder with a file `.sources`. It gets `.list`, the output of `ansible-inventory --list`, unless
Ansible refuses the inventory, and `.meaning`: each host's rendered vars, and the options of its ssh and sudo plugins.
"""

import json
import os
import sys
import traceback

from ansible.cli.inventory import InventoryCLI
from ansible.parsing.ajson import AnsibleJSONEncoder
from ansible.plugins.loader import become_loader, connection_loader
from ansible.playbook.play_context import PlayContext
from ansible.template import Templar
from ansible.vars.hostvars import HostVars


def source(name):
    """Ansible reads the JSON of `--list` only from a program."""
    if not name.endswith(".list"):
        return name
    with open(name + ".sh", "w") as script:
        script.write(f'#!/bin/sh\nif [ "$1" = --list ]; then cat {name}; else echo "{{}}"; fi\n')
    os.chmod(name + ".sh", 0o700)
    return name + ".sh"


def meaning(cli, host):
    templar = Templar(cli.loader, variables=cli.vm.get_vars(host=host))
    rendered = {}
    for name, value in cli._get_host_variables(host).items():
        try:
            rendered[name] = templar.template(value)
        except Exception:
            pass  # refloat must not have a value either
    connect = {}
    if any(name.startswith("ansible_") for name in rendered):
        ssh, sudo = connection_loader.get("ssh", PlayContext(), None), become_loader.get("sudo")
        for plugin, options in [
            (ssh, {"address": "host", "port": "port", "user": "remote_user", "identity": "private_key_file"}),
            (sudo, {"become_user": "become_user"}),
        ]:
            connect.update({key: str(plugin.get_option(name, rendered)) for key, name in options.items()})
    return {"vars": rendered, "connect": connect}


def ask():
    with open(".sources") as names:
        sources = [f"--inventory={source(name)}" for name in names.read().split()]
    cli = InventoryCLI(["ansible-inventory", "--list", "--playbook-dir=.", "--output", ".list", *sources])
    try:
        cli.run()
    except SystemExit:
        pass
    HostVars(cli.inventory, cli.vm, cli.loader)
    with open(".meaning", "w") as file:
        json.dump({host.name: meaning(cli, host) for host in cli.inventory.get_hosts()}, file, cls=AnsibleJSONEncoder)


for folder in sys.argv[1:]:
    # Ansible keeps its arguments and caches in globals
    if os.fork() == 0:
        os.chdir(folder)
        os.dup2(os.open(".errors", os.O_WRONLY | os.O_CREAT), 2)
        try:
            ask()
        except Exception:
            traceback.print_exc()
        os._exit(0)
    os.wait()
