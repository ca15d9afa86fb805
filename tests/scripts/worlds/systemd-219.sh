#!/bin/bash
# systemd is as old as 219: `journalctl` has no `--output-fields` and no `--grep`, `systemctl` no `--value`
# who: Red Hat Enterprise Linux 7 and CentOS 7
# lab: systemd
for program in journalctl systemctl; do
    cp /usr/bin/$program /opt/$program
    cat >/opt/$program.219 <<WRAPPER
#!/bin/bash
for word; do
    case \$word in
        --output-fields* | --grep* | --value)
            echo "$program: unrecognized option '\${word%%=*}'" >&2
            exit 1
            ;;
    esac
done
exec -a $program /opt/$program "\$@"
WRAPPER
    chmod 755 /opt/$program.219
    mount --bind /opt/$program.219 /usr/bin/$program
done
