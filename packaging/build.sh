#!/bin/sh
# Builds what users install, into the folder `dist` of the build folder:
#   static   refloat-static, which needs no library: for any Linux
#   deb      a package for Debian and Ubuntu, with manual pages, completions and the nightly check
#   image    a container image for podman, on the image that BASE names
#
# Usage: build.sh static|deb|image
# PROFILE=release takes the quick build of `cargo install`, and its folder, in place of `dist`.
# STATIC_TARGET=x86_64-unknown-linux-musl builds the static program with musl, where rustup has added that target.
set -eu
cd "$(dirname "$0")/.."
PATH=$PATH:${CARGO_HOME:-$HOME/.cargo}/bin
profile=${PROFILE:-dist}
mkdir -p "${CARGO_TARGET_DIR:=target}/$profile"
target=$(realpath "$CARGO_TARGET_DIR")
export CARGO_TARGET_DIR="$target"
out=$target/$profile

static() {
    # only the program is linked differently, so the libraries are those of the other builds
    cargo rustc --profile "$profile" --locked --bin refloat ${STATIC_TARGET:+--target "$STATIC_TARGET"} -- -C target-feature=+crt-static
    cp "$target/${STATIC_TARGET-}/$profile/refloat" "$out/refloat-static"
    echo "$out/refloat-static"
}

deb() {
    cargo build --profile "$profile" --locked --bin refloat
    refloat=$out/refloat
    root=$out/deb/debian/refloat from=packaging/debian
    share=$root/usr/share
    rm -rf "$out/deb"
    umask 022
    install -D "$refloat" "$root/usr/bin/refloat"
    install -D -m 600 $from/check.env "$root/etc/refloat/check.env"
    install -D -m 644 -t "$root/usr/lib/systemd/system" $from/refloat-*.service $from/refloat-*.timer
    install -D -m 644 -t "$share/doc/refloat" README.md CHANGELOG.md CONTRIBUTING.md LICENSE-APACHE
    install -D -m 644 -t "$share/doc/refloat/docs" docs/*
    cat $from/copyright LICENSE-MIT >"$share/doc/refloat/copyright"
    mkdir -p "$share/man" "$share/bash-completion/completions" "$share/zsh/vendor-completions" "$share/fish/vendor_completions.d"
    "$refloat" man "$share/man/man1" >/dev/null
    gzip -9n "$share"/man/man1/*.1
    "$refloat" completions bash >"$share/bash-completion/completions/refloat"
    "$refloat" completions zsh >"$share/zsh/vendor-completions/_refloat"
    "$refloat" completions fish >"$share/fish/vendor_completions.d/refloat.fish"

    size=$(du -sk --apparent-size "$root" | cut -f 1)
    install -D -t "$root/DEBIAN" $from/postinst $from/prerm $from/postrm
    install -m 644 $from/conffiles "$root/DEBIAN"
    # dpkg-shlibdeps wants the control file of a source package, even an empty one
    touch "$out/deb/debian/control"
    libraries=$(cd "$out/deb" && dpkg-shlibdeps -O debian/refloat/usr/bin/refloat)
    sed -e "s/@VERSION@/$(sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml)/; s/@ARCHITECTURE@/$(dpkg --print-architecture)/" \
        -e "s/@SIZE@/$size/; s/@LIBRARIES@/${libraries#shlibs:Depends=}/" $from/control >"$root/DEBIAN/control"
    # the quick build is packed quickly
    if [ "$profile" = dist ]; then level=6; else level=0; fi
    SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)} \
        dpkg-deb --root-owner-group -Zxz -z$level --build "$root" "$out/refloat.deb" >/dev/null
    echo "$out/refloat.deb"
}

# It takes the static program as it was built last.
image() {
    mkdir -p "$out/image"
    cp "$out/refloat-static" "$out/image/refloat"
    ${PODMAN:-podman} build ${BASE:+--build-arg "BASE=$BASE"} --tag refloat --file Containerfile "$out/image"
}

case ${1-} in
    static | deb | image) "$1" ;;
    *)
        sed -n 's/^# \{0,1\}//; 2,9p' "$0" >&2
        exit 2
        ;;
esac
