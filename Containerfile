# refloat in a container. `make image` builds the static program and this image; `make image BASE=IMAGE` takes another base,
# which needs ssh.
#
# Your runbooks, SSH keys, known hosts and agent come by mounts, and the journal stays in a volume:
#
#   podman run --rm -it -v "$PWD:/data" -v ~/.ssh:/root/.ssh:ro -v "$SSH_AUTH_SOCK:/run/ssh-agent" \
#       -v refloat:/var/lib/refloat refloat run NAME -i INVENTORY
ARG BASE=docker.io/library/alpine:latest
FROM ${BASE}
RUN command -v ssh || apk add --no-cache openssh-client
# for the `timezone` of schedules
RUN [ -d /usr/share/zoneinfo ] || ! command -v apk || apk add --no-cache tzdata
COPY refloat /usr/local/bin/refloat
# the journal wants a folder that is closed to others, so it makes its own
ENV REFLOAT_STATE=/var/lib/refloat/state SSH_AUTH_SOCK=/run/ssh-agent
VOLUME /var/lib/refloat
WORKDIR /data
ENTRYPOINT ["refloat"]
