# What the steps of deploy/package share. They run from the top of the tree.
# shellcheck shell=bash disable=SC2034
native=$(dpkg --print-architecture)
out=build/package
# After a run under sudo, the owner of the clone must still be able to build.
for directory in build "$out"; do
  if [[ ! -d $directory ]]; then mkdir -p "$directory" && if ((EUID == 0)); then chown --reference=. "$directory"; fi; fi
done

fail() {
  echo "deploy/package: $*" >&2
  exit 1
}

# Runs a command in a root. The tree is /covey there, and ccache's folder the one outside; the mounts end with the command.
# If HEADERS names a folder, that is /usr/include there.
in_root() { # root command...
  # shellcheck disable=SC2016
  TREE=$PWD CCACHE=${CCACHE_DIR:-$HOME/.cache/ccache} unshare --mount --propagation private bash -c '
    set -e
    root=$1 && shift
    mkdir -p "$CCACHE" "$root/covey" "$root/ccache"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    mount --bind "$TREE" "$root/covey"
    mount --bind "$CCACHE" "$root/ccache"
    if [[ ${HEADERS:-} ]]; then mount --bind -o ro "$HEADERS" "$root/usr/include"; fi
    cp -L /etc/resolv.conf "$root/etc/resolv.conf"
    exec chroot "$root" env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
      DEBIAN_FRONTEND=noninteractive CCACHE_DIR=/ccache CCACHE_COMPILERCHECK=content CCACHE_NOHASHDIR=1 "$@"' in_root "$@"
}

# Lets this machine run programs of another architecture, by an emulated processor, until it is started again.
emulate() { # arch
  local formats=/proc/sys/fs/binfmt_misc cpu
  cpu=$(dpkg-architecture -a "$1" -q DEB_HOST_GNU_CPU 2>/dev/null)
  if [[ $1 == "$native" || -e $formats/qemu-$cpu ]]; then return; fi
  if [[ ! -e $formats/register ]]; then mount -t binfmt_misc binfmt_misc "$formats"; fi
  cat "/usr/lib/binfmt.d/qemu-$cpu.conf" >"$formats/register"
}

# The newest package for an architecture.
package_for() { # arch
  local found
  found=$(find "$out" -maxdepth 1 -name "covey_*_$1.deb" -printf '%T@ %p\n' | sort -n | tail -1 | cut -d' ' -f2-)
  [[ $found ]] || fail "no package found for $1; run 'deploy/package $1' first"
  echo "$found"
}

# The project's version; between releases with the number of commits, so that apt sees which package is newer.
version_now() {
  local version
  version=$(sed -n "s/^ *version: '\(.*\)',/\1/p" meson.build | head -1)
  if [[ -z $(git tag --points-at HEAD --list "v$version" 2>/dev/null) ]]; then
    version+=+git$(git rev-list --count HEAD 2>/dev/null || echo 0)
  fi
  echo "$version"
}

# What the package is made of, beside debian/: the binary, what it says of itself, and the licences of what is linked in: of every
# library in the root that it was built in, a few more than are used.
stage() { # folder binary root command that runs it...
  local at=$1 binary=$2 root=$3 version file
  shift 3
  rm -rf "$at"
  mkdir -p "$at"/{bin,man,bash,zsh,fish,modules}
  cp -r deploy/packaging/debian "$at/debian"
  cp deploy/covey.service "$at/debian/covey.service"
  cp deploy/packaging/modules-load.conf "$at/modules/covey.conf"
  cp "$binary" "$at/bin/covey"
  "$@" manual 1 >"$at/man/covey.1"
  "$@" manual 5 >"$at/man/covey.toml.5"
  "$@" completion bash >"$at/bash/covey"
  "$@" completion zsh >"$at/zsh/_covey"
  "$@" completion fish >"$at/fish/covey.fish"
  for file in "$root"/usr/share/doc/{*lib*-dev,nlohmann-json3-dev,libjs-inherits,node-{llhttp,qrcode-generator,browserify-aes,hash.js,buffer,safe-buffer,base64-js,ieee754}}/copyright; do
    if [[ $file == */node-llhttp/* && ! -e $file ]]; then continue; fi # Debian 13 has libllhttp-dev
    # These are loaded from the box's own packages, and are not in the binary.
    if [[ $file =~ /lib(mosquitto|nats|rabbitmq|rdkafka)-dev/ ]]; then continue; fi
    printf '\n======== %s\n\n' "$(basename "$(dirname "$file")" -dev)"
    cat "$file"
  done >"$at/libraries.copyright"
  cp deploy/packaging/secret-key.conf "$at"
  cp -r README.md CHANGELOG.md docs "$at"
  rm -r "$at/docs/internals/spec" # programs, not pages
  version=$(version_now)
  cat >"$at/debian/changelog" <<EOF
covey ($version) unstable; urgency=medium

  * CHANGELOG.md tells what has changed.

 -- $(sed -n 's/^Maintainer: //p' "$at/debian/control")  $(git log -1 --format=%cD 2>/dev/null || date -R)
EOF
}
